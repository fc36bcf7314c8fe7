#include "agent/inspect/cluster/cluster_details.h"

#include <future>
#include <system_error>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "agent/pacemaker/tool_facts.h"
#include "common/run_command.h"

namespace jettyfleet {
namespace {

// The first line that says something, of what a failed program wrote.
std::string FirstLine(const CommandOutput& output) {
  for (const std::string* const text : {&output.err, &output.out}) {
    for (const absl::string_view line : absl::StrSplit(*text, '\n', absl::SkipWhitespace())) {
      return std::string(line.substr(0, 200));
    }
  }
  return "no word";
}

// On a thread of its own; here and now where the system has none left.
std::future<CommandOutput> Start(std::vector<std::string> argv, absl::Duration deadline) {
  const auto run = [argv = std::move(argv), deadline] { return RunCommand(argv, deadline); };
  try {
    return std::async(std::launch::async, run);
  } catch (const std::system_error&) {
    return std::async(std::launch::deferred, run);
  }
}

template <typename Fact>
void Take(absl::StatusOr<std::vector<Fact>> parsed, const CommandOutput& output, absl::string_view what,
          google::protobuf::RepeatedPtrField<Fact>* facts, std::vector<std::string>* problems) {
  if (!output.status.ok()) {
    problems->push_back(absl::StrCat(what, ": ", output.status.message()));
  } else if (!parsed.ok()) {
    problems->push_back(absl::StrCat(what, ": ", parsed.status().message()));
  } else {
    facts->Assign(parsed->begin(), parsed->end());
  }
}

}  // namespace

v1::Inspection ReadClusterDetails(absl::Duration deadline) {
  std::future<CommandOutput> ring_output = Start({"corosync-cfgtool", "-s"}, deadline);
  // The same words as the agent's own observation: fail counts are in it.
  std::future<CommandOutput> status_output =
      Start({"crm_mon", "--one-shot", "--inactive", "--output-as", "xml"}, deadline);
  std::future<CommandOutput> cib_output = Start({"cibadmin", "--query"}, deadline);
  const CommandOutput ring = ring_output.get(), status = status_output.get(), cib = cib_output.get();
  v1::Inspection details;
  if (absl::IsNotFound(ring.status) && absl::IsNotFound(status.status)) return details;
  std::vector<std::string> problems;
  if (!ring.status.ok()) {
    details.mutable_ring()->set_error(std::string(ring.status.message()));
  } else {
    *details.mutable_ring() = ParseRingStatus(ring.out);
    if (!details.ring().error().empty() && ring.exit_code != 0) {
      details.mutable_ring()->set_error(
          absl::StrCat("corosync-cfgtool -s: exit code ", ring.exit_code, ": ", FirstLine(ring)));
    }
  }
  Take(ParseFailCounts(status.out), status, "fail counts", details.mutable_fail_counts(), &problems);
  if (cib.status.ok() && cib.exit_code != 0) {
    problems.push_back(absl::StrCat("constraints: cibadmin --query: exit code ", cib.exit_code, ": ", FirstLine(cib)));
  } else {
    Take(ParseConstraints(cib.out), cib, "constraints", details.mutable_constraints(), &problems);
  }
  details.set_error(absl::StrJoin(problems, "; "));
  return details;
}

}  // namespace jettyfleet
