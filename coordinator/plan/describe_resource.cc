#include "coordinator/plan/describe_resource.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "common/description/checks.h"
#include "common/proto_time.h"
#include "coordinator/plan/cib_values.h"
#include "coordinator/plan/resource_plan.h"

namespace jettyfleet {
namespace {

using Remarks = std::vector<std::string>;

constexpr absl::Duration kUsualMonitorInterval = absl::Seconds(10);
constexpr absl::Duration kLongestOperation = absl::Hours(1);
constexpr absl::Duration kLongestFailureTimeout = absl::Hours(24);
constexpr uint32_t kMostClones = 1024;
constexpr uint32_t kInfinity = 1'000'000;

void Leave(const std::string& id, const std::string& what, Remarks* remarks) {
  remarks->push_back(
      absl::StrCat(id, ": ", what, " cannot be expressed in a description; 'apply' leaves it unchanged"));
}

// Nothing where the CIB states nothing, or, with a remark, what a description cannot say. `what` is "timeout of start".
std::optional<google::protobuf::Duration> Seconds(const std::string& id, const std::string& what,
                                                  const std::string& text, absl::Duration most, Remarks* remarks) {
  if (text.empty()) return std::nullopt;
  const int64_t milliseconds = IntervalMilliseconds(text);
  if (milliseconds >= 1000 && milliseconds % 1000 == 0 && absl::Milliseconds(milliseconds) <= most) {
    return ToProto(absl::Milliseconds(milliseconds));
  }
  remarks->push_back(absl::StrCat(id, ": ", what, " is \"", text,
                                  "\", but a description allows only whole seconds from 1s to ",
                                  absl::FormatDuration(most)));
  return std::nullopt;
}

void DescribeMonitor(const v1::PrimitiveFact& found, v1::ResourceDescription* resource, Remarks* remarks) {
  *resource->mutable_monitor_interval() = ToProto(kUsualMonitorInterval);
  const std::vector<const v1::OperationFact*> monitors = OperationsNamed(found, "monitor");
  const std::string& text = monitors.empty() ? found.monitor_interval() : monitors.front()->interval();
  const auto interval = Seconds(found.id(), "interval of monitor", text, kLongestOperation, remarks);
  if (interval.has_value()) *resource->mutable_monitor_interval() = *interval;
  if (monitors.empty()) return;
  const v1::OperationFact& monitor = *monitors.front();
  if (monitor.disabled()) {
    remarks->push_back(absl::StrCat(found.id(),
                                    ": the monitor operation is disabled, so Pacemaker never checks the resource; "
                                    "'apply' would enable the monitor"));
  }
  const auto timeout = Seconds(found.id(), "timeout of monitor", monitor.timeout(), kLongestOperation, remarks);
  if (timeout.has_value()) *resource->mutable_monitor_timeout() = *timeout;
  if (IsOnFail(monitor.on_fail())) {
    resource->set_on_fail(monitor.on_fail());
  } else if (!monitor.on_fail().empty()) {
    Leave(found.id(), absl::StrCat("on-fail=", monitor.on_fail(), " of the monitor"), remarks);
  }
}

void DescribeOperations(const v1::PrimitiveFact& found, v1::ResourceDescription* resource, Remarks* remarks) {
  DescribeMonitor(found, resource, remarks);
  std::set<std::string> seen;
  for (const v1::OperationFact& operation : found.operations()) {
    const std::string& name = operation.name();
    const bool first = seen.insert(name).second;
    if (name == "monitor") {
      if (!operation.role().empty()) Leave(found.id(), absl::StrCat("role=", operation.role(), " of monitor"), remarks);
      continue;
    }
    if ((name != "start" && name != "stop") || !first) {
      Leave(found.id(), absl::StrCat("operation ", name, " (interval ", operation.interval(), ")"), remarks);
      continue;
    }
    const auto timeout =
        Seconds(found.id(), absl::StrCat("timeout of ", name), operation.timeout(), kLongestOperation, remarks);
    if (timeout.has_value()) {
      *(name == "start" ? resource->mutable_start_timeout() : resource->mutable_stop_timeout()) = *timeout;
    }
    if (!operation.on_fail().empty()) {
      Leave(found.id(), absl::StrCat("on-fail=", operation.on_fail(), " of ", name), remarks);
    }
  }
}

void DescribePrimitiveMeta(const v1::PrimitiveFact& found, v1::ResourceDescription* resource, Remarks* remarks) {
  for (const v1::MetaAttribute& meta : found.meta()) {
    uint32_t number = 0;
    if (meta.name() == "migration-threshold") {
      // INFINITY is what Pacemaker does where nothing is set.
      if (meta.value() == "INFINITY") continue;
      if (absl::SimpleAtoi(meta.value(), &number) && number >= 1 && number <= kInfinity) {
        resource->set_migration_threshold(number);
        continue;
      }
    } else if (meta.name() == "failure-timeout") {
      const auto timeout = Seconds(found.id(), "failure-timeout", meta.value(), kLongestFailureTimeout, remarks);
      if (timeout.has_value()) *resource->mutable_failure_timeout() = *timeout;
      continue;
    } else if (meta.name() == "is-managed" || meta.name() == "target-role" || meta.name() == "clone-max" ||
               meta.name() == "clone-node-max" || meta.name() == "interleave" || meta.name() == "ordered") {
      continue;  // where they are not as they should be, the plan has a step
    }
    Leave(found.id(), absl::StrCat("meta attribute ", meta.name(), "=", meta.value()), remarks);
  }
}

void DescribeClone(const v1::PrimitiveFact& found, NodeCounts nodes, v1::ResourceDescription* resource,
                   Remarks* remarks) {
  resource->set_clone_node_max(1);  // the only value: ports are fixed
  for (const v1::MetaAttribute& meta : found.clone_meta()) {
    if (meta.name() == "clone-max") {
      uint32_t most = nodes.allowed < nodes.all ? static_cast<uint32_t>(nodes.allowed) : kMostClones;
      uint32_t number = 0;
      if (absl::SimpleAtoi(meta.value(), &number) && number <= most) resource->set_clone_max(number);
    } else if (meta.name() == "interleave") {
      resource->set_interleave(IsTrue(meta.value()) ? v1::ANSWER_YES : v1::ANSWER_NO);
    } else if (meta.name() == "ordered") {
      resource->set_ordered(IsTrue(meta.value()) ? v1::ANSWER_YES : v1::ANSWER_NO);
    } else if (meta.name() != "clone-node-max" && meta.name() != "is-managed" && meta.name() != "target-role") {
      Leave(found.clone(), absl::StrCat("meta attribute ", meta.name(), "=", meta.value(), " of the clone"), remarks);
    }
  }
}

void DescribeMinServing(const v1::ResourceDescription* known, NodeCounts nodes, v1::ResourceDescription* resource,
                        Remarks* remarks) {
  const uint32_t wanted = known == nullptr ? 1 : known->min_serving();
  const uint32_t instances = resource->clone_max() > 0
                                 ? std::min(resource->clone_max(), static_cast<uint32_t>(nodes.allowed))
                                 : static_cast<uint32_t>(nodes.allowed);
  resource->set_min_serving(instances == 0 ? 0 : std::min(wanted, instances - 1));
  if (resource->min_serving() == wanted) return;
  remarks->push_back(absl::StrCat(resource->name(), ": min_serving is ", resource->min_serving(), " instead of ",
                                  wanted, ", because there are only ", instances, " instances"));
}

constexpr std::size_t kMostRemarks = 200;
constexpr std::size_t kLongestRemark = 1000;

}  // namespace

v1::ResourceDescription DescribeResource(const v1::PrimitiveFact& found, const v1::ResourceDescription* known,
                                         NodeCounts nodes, std::vector<std::string>* remarks) {
  v1::ResourceDescription resource = known == nullptr ? v1::ResourceDescription() : *known;
  // What the CIB has, or would have, is the CIB's; all else nobody but the stored description knows.
  const google::protobuf::Descriptor& fields = *v1::ResourceDescription::descriptor();
  for (const char* const of_cib : {"monitor_interval", "monitor_timeout", "start_timeout", "stop_timeout", "on_fail",
                                   "clone_max", "migration_threshold", "failure_timeout", "interleave", "ordered",
                                   "nodes", "ports", "health"}) {
    resource.GetReflection()->ClearField(&resource, fields.FindFieldByName(of_cib));
  }
  resource.set_name(found.id());
  resource.set_unit(found.type());
  DescribeOperations(found, &resource, remarks);
  DescribePrimitiveMeta(found, &resource, remarks);
  DescribeClone(found, nodes, &resource, remarks);
  DescribeMinServing(known, nodes, &resource, remarks);
  return resource;
}

bool IsJetty(const v1::PrimitiveFact& primitive, const v1::ClusterDescription& known) {
  if (primitive.resource_class() != "systemd") return false;
  return absl::StartsWith(primitive.type(), "jetty") ||
         std::any_of(known.resources().begin(), known.resources().end(),
                     [&](const v1::ResourceDescription& resource) { return resource.unit() == primitive.type(); });
}

void RemarkOnConstraints(const v1::CibFact& cib, const v1::ClusterDescription& known,
                         std::vector<std::string>* remarks) {
  std::set<std::string> told;
  for (const v1::PrimitiveFact& primitive : cib.primitives()) {
    const std::set<std::string> names = NamesOf(primitive);
    for (const v1::LocationFact& location : cib.locations()) {
      if (!IsJetty(primitive, known) || !names.contains(location.resource())) continue;
      // Nodes where it may not run are left out of the description, which says as much.
      if (KeepsOff(location) && !location.has_rule()) continue;
      const std::string says =
          location.has_rule() ? "has a rule" : absl::StrCat("gives ", location.node(), " the score ", location.score());
      std::string remark = absl::StrCat("constraint ", location.id(), " of ", location.resource(), " ", says,
                                        ", which a description cannot express; 'apply' leaves it unchanged");
      if (told.insert(remark).second) remarks->push_back(std::move(remark));
    }
  }
  // They tie one resource to another.
  const auto is_fencing = [](const v1::PrimitiveFact& primitive) { return primitive.resource_class() == "stonith"; };
  if (cib.primitives_size() - std::count_if(cib.primitives().begin(), cib.primitives().end(), is_fencing) < 2) return;
  remarks->push_back(
      "'apply' does not change order and colocation constraints; list them with 'pcs constraint'");
}

void RemarkOnCluster(const v1::CibFact& cib, const v1::ClusterFact& cluster, const v1::ClusterDescription& known,
                     std::vector<std::string>* remarks) {
  if (cluster.maintenance_mode()) {
    remarks->push_back("the cluster is in maintenance mode, which a description cannot express");
  }
  for (const v1::ClusterNodeFact& node : cluster.nodes()) {
    std::vector<std::string> states;
    if (node.standby()) states.push_back("in standby");
    if (node.maintenance()) states.push_back("in maintenance");
    if (!node.online()) states.push_back("offline");
    if (states.empty()) continue;
    remarks->push_back(absl::StrCat("node ", node.name(), " is ", absl::StrJoin(states, " and "),
                                    ", which a description cannot express"));
  }
  std::vector<std::string> others;
  for (const v1::PrimitiveFact& primitive : cib.primitives()) {
    if (!IsJetty(primitive, known) && primitive.resource_class() != "stonith") others.push_back(primitive.id());
  }
  if (others.empty()) return;
  remarks->push_back(
      absl::StrCat("these resources do not run Jetty, so the description omits them and 'apply' does not change them: ",
                   absl::StrJoin(others, ", ")));
}

std::string OneLine(std::string text) {
  if (text.size() > kLongestRemark) {
    std::size_t end = kLongestRemark;
    while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0) == 0x80) --end;  // not within a character
    text = absl::StrCat(text.substr(0, end), "...");
  }
  for (char& c : text) {
    if (absl::ascii_iscntrl(static_cast<unsigned char>(c))) c = ' ';
  }
  return text;
}

void TidyRemarks(std::vector<std::string>* remarks) {
  if (remarks->size() > kMostRemarks) {
    const std::size_t more = remarks->size() - kMostRemarks;
    remarks->resize(kMostRemarks);
    remarks->push_back(absl::StrCat("and ", more, " more remarks"));
  }
  for (std::string& remark : *remarks) remark = OneLine(std::move(remark));
}

}  // namespace jettyfleet
