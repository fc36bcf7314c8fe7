// The agent's inspector: reads one request, looks, prints the result, and ends. A program of its own, so that an agent
// neither stalls nor grows by what it reads, and so that a process with one thread can enter a unit's mount namespace.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <optional>
#include <string>
#include <system_error>

#include "absl/time/clock.h"
#include "agent/inspect/document/read_document.h"
#include "agent/inspect/evidence/collect.h"
#include "agent/inspect/inspect_host.h"
#include "agent/inspect/marker/markers.h"
#include "agent/inspect/path/path_inspection.h"
#include "agent/valid_text.h"
#include "common/proto_time.h"
#include "common/version.h"
#include "proto/action.pb.h"

namespace {

using namespace jettyfleet;

int Fail(const std::string& line) {
  std::cerr << "jettyfleet-inspect: " << line << "\n";
  return 1;
}

// Who asked waits no longer than the action's timeout, and what was read has to be kept and told by then.
absl::Time ReadUntil(const v1::Action& action) {
  const absl::Duration timeout = action.has_timeout() ? FromProto(action.timeout()) : absl::Minutes(1);
  return absl::Now() + std::max(timeout / 2, timeout - absl::Seconds(2));
}

v1::ActionResult Carry(const MarkerOptions& options, const v1::Action& action) {
  if (action.has_inspect()) return InspectHost(options, action.inspect(), ReadUntil(action));
  if (action.has_read_document()) return ReadDocument(options.state_dir, action.read_document());
  v1::ActionResult result;
  result.set_outcome(v1::ActionResult::OUTCOME_DONE);
  if (action.has_look_for_markers()) {
    for (v1::MarkerSighting& sighting : LookForMarkers(options, action.look_for_markers())) {
      *result.add_sightings() = std::move(sighting);
    }
    return result;
  }
  const absl::Status removed = RemoveMarkers(options, action.remove_markers().marker());
  if (!removed.ok()) {
    result.set_outcome(v1::ActionResult::OUTCOME_FAILED);
    result.set_message(std::string(removed.message()));
  }
  return result;
}

bool Print(const std::string& bytes) {
  std::cout << bytes << std::flush;
  return std::cout.good();
}

int Answer(const MarkerOptions& options, const std::string& request) {
  std::ifstream in(request, std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(in), {}};
  v1::Action action;
  const bool read = in.good() || in.eof();
  if (!read || !action.ParseFromString(bytes)) return Fail("no request in " + request);
  if (!action.has_inspect() && !action.has_read_document() && !action.has_look_for_markers() &&
      !action.has_remove_markers()) {
    return Fail("the request in " + request + " is not supported");
  }
  v1::ActionResult result = Carry(options, action);
  MakeStringsValid(&result);
  FitResult(kMostResultBytes, &result);
  return Print(result.SerializeAsString()) ? 0 : Fail("cannot print the result");
}

int Sweep(const MarkerOptions& options) {
  const MarkerSweep sweep = SweepMarkers(options, absl::Now());
  for (const std::string& marker : sweep.removed) std::cout << "removed " << marker << "\n";
  return sweep.status.ok() ? 0 : Fail(std::string(sweep.status.message()));
}

int Keep(const EvidenceOrder& order) {
  v1::EvidenceFact fact;
  if (const absl::Status kept = CollectEvidence(order, &fact); !kept.ok()) return Fail(std::string(kept.message()));
  return Print(fact.SerializeAsString()) ? 0 : Fail("cannot print the result");
}

}  // namespace

int main(int argc, char** argv) {
  if (const std::optional<int> code = RunPathWorker(argc, argv); code.has_value()) return *code;
  if (const std::optional<int> code = RunThreadDump(argc, argv); code.has_value()) return *code;
  MarkerOptions options;
  std::string request;
  bool sweep = false;
  CLI::App app("jettyfleet's inspector, started by the agent to inspect this host once");
  app.set_version_flag("--version", kVersion);
  app.add_option("--state", options.state_dir, "the agent's state directory")->required();
  app.add_option("--node", options.node, "this host's name")->required();
  app.add_option("--request", request, "file with the request, as the agent writes it");
  app.add_flag("--sweep", sweep, "remove expired marker files");
  EvidenceOrder evidence;
  app.add_option("--evidence", evidence.unit, "unresponsive unit to collect diagnostics for, without .service");
  app.add_option("--why", evidence.why, "the observed symptom, with --evidence");
  app.add_option("--port", evidence.port, "with --evidence: the port that the unit's JVM listens on");
  CLI11_PARSE(app, argc, argv);
  std::signal(SIGPIPE, SIG_IGN);
  if (evidence.unit.empty() && sweep == !request.empty()) return Fail("give --request FILE, --sweep or --evidence UNIT");
  std::error_code unknown;
  const std::string self = std::filesystem::read_symlink("/proc/self/exe", unknown).string();
  if (unknown) return Fail("cannot determine the path of this program");
  options.sweep_command = {self, "--state", options.state_dir, "--node", options.node, "--sweep"};
  if (!evidence.unit.empty()) {
    evidence.state_dir = options.state_dir;
    evidence.program = self;
    return Keep(evidence);
  }
  return sweep ? Sweep(options) : Answer(options, request);
}
