#include "agent/pacemaker/tool_facts.h"

#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/pacemaker/cib_elements.h"

namespace jettyfleet {
namespace {

v1::Answer AnswerOf(const pugi::xml_attribute& attribute) {
  if (!attribute) return v1::ANSWER_UNSPECIFIED;
  const absl::string_view text = attribute.value();
  return text == "true" ? v1::ANSWER_YES : (text == "false" ? v1::ANSWER_NO : v1::ANSWER_UNSPECIFIED);
}

void AddNode(const pugi::xml_node& xml, v1::ClusterFact* fact) {
  if (absl::string_view(xml.attribute("type").value()) == "remote") {
    return fact->add_remote_nodes(xml.attribute("name").value());
  }
  v1::ClusterNodeFact* const node = fact->add_nodes();
  node->set_name(xml.attribute("name").value());
  node->set_id(xml.attribute("id").value());
  node->set_online(xml.attribute("online").as_bool());
  node->set_standby(xml.attribute("standby").as_bool());
  node->set_standby_onfail(xml.attribute("standby_onfail").as_bool());
  node->set_maintenance(xml.attribute("maintenance").as_bool());
  node->set_pending(xml.attribute("pending").as_bool());
  node->set_unclean(xml.attribute("unclean").as_bool());
  node->set_shutdown(xml.attribute("shutdown").as_bool());
  node->set_expected_up(xml.attribute("expected_up").as_bool());
  node->set_is_dc(xml.attribute("is_dc").as_bool());
  node->set_feature_set(xml.attribute("feature_set").value());
  node->set_resources_running(xml.attribute("resources_running").as_uint());
}

absl::Status TooManyClusterFacts() {
  return absl::ResourceExhaustedError(
      absl::StrCat("crm_mon printed more than ", kLargestClusterFactBytes, " bytes of cluster status"));
}

// Returns the bytes that the instance takes.
std::size_t AddInstance(const pugi::xml_node& xml, const std::string& clone, v1::ClusterFact* fact) {
  v1::InstanceFact* const instance = fact->add_instances();
  instance->set_resource(xml.attribute("id").value());
  instance->set_clone(clone);
  instance->set_agent(OneSpelling(xml.attribute("resource_agent").value()));
  instance->set_role(xml.attribute("role").value());
  instance->set_active(xml.attribute("active").as_bool());
  instance->set_blocked(xml.attribute("blocked").as_bool());
  instance->set_failed(xml.attribute("failed").as_bool());
  instance->set_managed(xml.attribute("managed").as_bool(true));
  // Pacemaker 3 says "removed" where 2.1 said "orphaned".
  instance->set_orphaned(xml.attribute("orphaned").as_bool() || xml.attribute("removed").as_bool());
  instance->set_disabled(absl::EqualsIgnoreCase(xml.attribute("target_role").value(), "Stopped"));
  for (const pugi::xml_node& node : xml.children("node")) instance->add_nodes(node.attribute("name").value());
  return instance->ByteSizeLong();
}

// Clones, groups and bundles hold resources at any depth; the innermost clone names the instance's clone. Every
// instance repeats that name, so a small text can make large facts: `bytes` counts them, and too many are not read.
void AddInstances(const pugi::xml_node& parent, const std::string& clone, int depth, std::size_t* bytes,
                  v1::ClusterFact* fact) {
  if (depth > 8) return;
  for (const pugi::xml_node& child : parent.children()) {
    const std::string name = child.name();
    if (*bytes > kLargestClusterFactBytes) return;
    if (name == "resource") *bytes += AddInstance(child, clone, fact);
    if (name == "clone") AddInstances(child, child.attribute("id").value(), depth + 1, bytes, fact);
    if (name == "group") AddInstances(child, clone, depth + 1, bytes, fact);
  }
}

constexpr std::size_t kMaxCounts = 1000;

constexpr int kMaxLinks = 64;
constexpr int kMaxPeers = 1024;

// "LINK ID 0 udp"; without the transport before 3.1.
bool TakeLink(absl::string_view line, v1::RingFact* fact) {
  if (!absl::ConsumePrefix(&line, "LINK ID ")) return false;
  uint32_t number = 0;
  if (!absl::SimpleAtoi(line.substr(0, line.find(' ')), &number) || fact->links_size() >= kMaxLinks) return false;
  fact->add_links()->set_link(number);
  return true;
}

// "nodeid:          2:	disconnected", or "nodeid  2:	connected"; "nodeid  2:	link enabled:1	link connected:1"
// before 3.0.4.
bool TakePeer(absl::string_view line, v1::RingLinkFact* link) {
  if (!absl::ConsumePrefix(&line, "nodeid")) return false;
  absl::ConsumePrefix(&line, ":");
  const std::vector<absl::string_view> parts = absl::StrSplit(line, absl::MaxSplits(':', 1));
  uint32_t number = 0;
  if (parts.size() != 2 || !absl::SimpleAtoi(absl::StripAsciiWhitespace(parts[0]), &number)) return false;
  const absl::string_view state = absl::StripAsciiWhitespace(parts[1]);
  if (state == "connected" || state == "localhost" || absl::StrContains(state, "connected:1")) return true;
  if (link->disconnected_size() < kMaxPeers) link->add_disconnected(absl::StrCat(number));
  return true;
}

// The value of "addr	= 10.0.0.1"; empty for another name.
absl::string_view ValueOf(absl::string_view line, absl::string_view name) {
  if (!absl::ConsumePrefix(&line, name)) return "";
  line = absl::StripLeadingAsciiWhitespace(line);
  return absl::ConsumePrefix(&line, "=") ? absl::StripAsciiWhitespace(line) : absl::string_view();
}

}  // namespace

absl::StatusOr<v1::ClusterFact> ParseCrmMon(const std::string& xml) {
  pugi::xml_document document;
  if (const absl::Status loaded = LoadToolXml("crm_mon", xml, &document); !loaded.ok()) return loaded;
  const pugi::xml_node result = document.child("pacemaker-result");
  const pugi::xml_attribute code = result.child("status").attribute("code");
  if (!result || !code)
    return absl::InvalidArgumentError("crm_mon printed XML without the <pacemaker-result> and <status> elements");
  int status = 0;
  if (!absl::SimpleAtoi(code.value(), &status)) {
    return absl::InvalidArgumentError("crm_mon printed XML whose status code is not a number");
  }
  v1::ClusterFact fact;
  if (status != 0) {
    fact.set_connected(status == 102 ? v1::ANSWER_NO : v1::ANSWER_UNSPECIFIED);
    fact.set_error(absl::StrCat("crm_mon: ", result.child("status").attribute("message").value()));
    return fact;
  }
  const pugi::xml_node summary = result.child("summary");
  const pugi::xml_node dc = summary.child("current_dc");
  if (!summary || !dc) return absl::InvalidArgumentError("crm_mon printed XML without a summary");
  fact.set_connected(v1::ANSWER_YES);
  fact.set_dc_present(AnswerOf(dc.attribute("present")));
  fact.set_dc(dc.attribute("name").value());
  fact.set_dc_with_quorum(AnswerOf(dc.attribute("with_quorum")));
  fact.set_pacemaker_version(dc.attribute("version").value());
  fact.set_mixed_versions(dc.attribute("mixed_version").as_bool());
  const pugi::xml_node options = summary.child("cluster_options");
  fact.set_maintenance_mode(options.attribute("maintenance-mode").as_bool());
  // The older name will go (Pacemaker 3.0.2).
  const pugi::xml_attribute fencing = options.attribute("fencing-enabled");
  fact.set_stonith_enabled((fencing ? fencing : options.attribute("stonith-enabled")).as_bool());
  for (const pugi::xml_node& node : result.child("nodes").children("node")) AddNode(node, &fact);
  std::size_t bytes = 0;
  AddInstances(result.child("resources"), "", 0, &bytes, &fact);
  if (bytes > kLargestClusterFactBytes) return TooManyClusterFacts();
  for (const pugi::xml_node& ban : result.child("bans").children("ban")) fact.add_bans(ban.attribute("id").value());
  for (const pugi::xml_node& xml : result.child("failures").children("failure")) {
    v1::FailureFact* const failure = fact.add_failures();
    const std::string key = xml.attribute("op_key").value();
    // "RESOURCE_TASK_INTERVAL", and resources may hold underscores themselves.
    const std::string task = xml.attribute("task").value();
    const std::size_t end = task.empty() ? std::string::npos : key.rfind("_" + task + "_");
    failure->set_resource(key.substr(0, end));
    failure->set_operation(task);
    // "0" of what is done once, of which a monitor is a probe.
    failure->set_probe(task == "monitor" && absl::EndsWith(key, "_0"));
    failure->set_node(xml.attribute("node").value());
    failure->set_exit_reason(xml.attribute("exitreason").value());
    failure->set_status(xml.attribute("exitstatus").value());
    failure->set_last_change(xml.attribute("last-rc-change").value());
  }
  if (fact.ByteSizeLong() > kLargestClusterFactBytes) return TooManyClusterFacts();
  return fact;
}

std::string ParseControllerState(const std::string& xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) return "";
  return document.child("pacemaker-result").child("crmd").attribute("state").value();
}

absl::StatusOr<std::vector<v1::FailCountFact>> ParseFailCounts(const std::string& xml) {
  pugi::xml_document document;
  if (const absl::Status loaded = LoadToolXml("crm_mon", xml, &document); !loaded.ok()) return loaded;
  const pugi::xml_node result = document.child("pacemaker-result");
  const pugi::xml_attribute code = result.child("status").attribute("code");
  if (!code)
    return absl::InvalidArgumentError("crm_mon printed XML without the <pacemaker-result> and <status> elements");
  if (code.as_int() != 0) {
    return absl::InvalidArgumentError(absl::StrCat("crm_mon: ", result.child("status").attribute("message").value()));
  }
  std::vector<v1::FailCountFact> facts;
  for (const pugi::xml_node& node : result.child("node_history").children("node")) {
    for (const pugi::xml_node& history : node.children("resource_history")) {
      const std::string count = history.attribute("fail-count").value();
      if (count.empty() || count == "0" || facts.size() >= kMaxCounts) continue;
      v1::FailCountFact fact;
      fact.set_resource(history.attribute("id").value());
      fact.set_node(node.attribute("name").value());
      fact.set_count(count);
      fact.set_last_failure(history.attribute("last-failure").value());
      facts.push_back(fact);
    }
  }
  return facts;
}

absl::Status LoadToolXml(const char* tool, const std::string& printed, pugi::xml_document* document) {
  const pugi::xml_parse_result parsed = document->load_buffer(printed.data(), printed.size());
  if (parsed) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(tool, " printed no XML: ", parsed.description(), " at byte ", parsed.offset));
}

v1::QuorumFact ParseQuorumtool(int exit_code, const std::string& text) {
  constexpr std::size_t kLongestRingId = 32;
  v1::QuorumFact fact;
  v1::Answer printed = v1::ANSWER_UNSPECIFIED;
  bool told = false;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::size_t colon = line.find(':');
    if (colon == absl::string_view::npos) continue;
    const absl::string_view key = absl::StripAsciiWhitespace(line.substr(0, colon));
    const absl::string_view value = absl::StripAsciiWhitespace(line.substr(colon + 1));
    const absl::string_view number = value.substr(0, value.find(' '));
    uint32_t parsed = 0;
    if (key == "Quorate") {
      const v1::Answer says =
          value == "Yes" ? v1::ANSWER_YES : (value == "No" ? v1::ANSWER_NO : v1::ANSWER_UNSPECIFIED);
      printed = !told || says == printed ? says : v1::ANSWER_UNSPECIFIED;
      told = true;
    }
    if (key == "Expected votes" && absl::SimpleAtoi(number, &parsed)) fact.set_expected_votes(parsed);
    if (key == "Total votes" && absl::SimpleAtoi(number, &parsed)) fact.set_total_votes(parsed);
    // "2 Activity blocked" without quorum.
    if (key == "Quorum" && absl::SimpleAtoi(number, &parsed)) fact.set_quorum(parsed);
    if (key == "Ring ID") fact.set_ring_id(std::string(number.substr(0, kLongestRingId)));
    if (key == "Flags") {
      for (const absl::string_view flag : absl::StrSplit(value, ' ', absl::SkipEmpty())) {
        fact.add_flags(std::string(flag));
      }
    }
  }
  const v1::Answer exited = exit_code == 0 ? v1::ANSWER_YES : (exit_code == 2 ? v1::ANSWER_NO : v1::ANSWER_UNSPECIFIED);
  if (exited == v1::ANSWER_UNSPECIFIED || exited != printed) {
    fact.set_error(absl::StrCat("corosync-quorumtool exited with ", exit_code, " and printed ",
                                printed == v1::ANSWER_UNSPECIFIED
                                    ? "no recognisable quorum state"
                                    : (printed == v1::ANSWER_YES ? "Quorate: Yes" : "Quorate: No")));
    return fact;
  }
  fact.set_quorate(exited);
  return fact;
}

v1::RingFact ParseRingStatus(absl::string_view text) {
  v1::RingFact fact;
  bool has_status = true;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    line = absl::StripAsciiWhitespace(line);
    if (TakeLink(line, &fact)) {
      if (!has_status) break;
      has_status = false;
      continue;
    }
    if (fact.links_size() == 0) continue;
    v1::RingLinkFact* const link = fact.mutable_links(fact.links_size() - 1);
    if (const absl::string_view address = ValueOf(line, "addr"); !address.empty()) {
      link->set_address(std::string(address));
    } else if (const absl::string_view status = ValueOf(line, "status"); !status.empty()) {
      has_status = true;
      if (status != "OK") link->add_disconnected("all");
    } else if (TakePeer(line, link)) {
      has_status = true;
    }
  }
  if (fact.links_size() > 0 && has_status) return fact;
  fact.clear_links();
  fact.set_error("corosync-cfgtool -s printed no links with a status");
  return fact;
}

}  // namespace jettyfleet
