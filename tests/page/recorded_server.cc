// Serves the web interface on loopback from FOLDER/status.json and FOLDER/operations.json, so that a browser test can
// see states that need agents. It reads the files for each request, and prints a sign-in address when it is ready.
#include <google/protobuf/util/json_util.h>

#include <cstddef>
#include <functional>
#include <iostream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/proto_time.h"
#include "common/tls/deny_list.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/http/http_server.h"
#include "coordinator/server/page/page_desk.h"
#include "proto/fleet.pb.h"
#include "tests/testing/journal/memory_journal.h"
#include "tests/testing/journal/memory_note_store.h"

namespace jettyfleet {
namespace {

absl::Status ReadRecording(const std::string& path, google::protobuf::Message* message) {
  constexpr std::size_t kMaxBytes = 1 << 20;
  const absl::StatusOr<std::string> json = ReadSmallFile(path, kMaxBytes);
  if (!json.ok()) return json.status();
  const auto parsed = google::protobuf::util::JsonStringToMessage(*json, message);
  return parsed.ok() ? absl::OkStatus() : absl::InvalidArgumentError(parsed.ToString());
}

absl::Status ReadStatus(const std::string& folder, const v1::GetStatusRequest& request,
                        v1::GetStatusResponse* response) {
  v1::GetStatusResponse all;
  if (absl::Status read = ReadRecording(folder + "/status.json", &all); !read.ok()) return read;
  for (const v1::ClusterStatus& cluster : all.clusters()) {
    if (request.cluster().empty() || request.cluster() == cluster.cluster()) *response->add_clusters() = cluster;
  }
  return response->clusters().empty() ? absl::NotFoundError("no such cluster") : absl::OkStatus();
}

absl::Status ReadOperations(const std::string& folder, const v1::ListOperationsRequest& request,
                            v1::ListOperationsResponse* response) {
  v1::ListOperationsResponse all;
  if (absl::Status read = ReadRecording(folder + "/operations.json", &all); !read.ok()) return read;
  for (const v1::OperationReport& report : all.operations()) {
    if (request.cluster().empty() || request.cluster() == report.spec().cluster()) *response->add_operations() = report;
  }
  return absl::OkStatus();
}

absl::Status ReadOperation(const std::string& folder, const std::string& id, v1::OperationReport* report) {
  v1::ListOperationsResponse all;
  if (absl::Status read = ReadOperations(folder, {}, &all); !read.ok()) return read;
  for (const v1::OperationReport& listed : all.operations()) {
    if (listed.id() == id) *report = listed;
  }
  return report->id().empty() ? absl::NotFoundError("no such operation") : absl::OkStatus();
}

std::vector<std::string> BusyClusters(const std::string& folder) {
  v1::GetStatusResponse all;
  if (!ReadStatus(folder, {}, &all).ok()) return {};
  std::vector<std::string> busy;
  for (const v1::ClusterStatus& cluster : all.clusters()) {
    if (!cluster.running_operation().empty()) busy.push_back(cluster.cluster());
  }
  return busy;
}

// Returns only if the server cannot start.
absl::Status Serve(const std::string& folder) {
  CoreLoop loop(SystemClock());
  DenyList deny_list("");
  MemoryJournal journal;
  MemoryNoteStore notes;
  PageDesk pages(loop, loop, deny_list, journal, notes, SystemClock(),
                 {.status = std::bind_front(ReadStatus, folder),
                  .operations = std::bind_front(ReadOperations, folder),
                  .operation = std::bind_front(ReadOperation, folder),
                  .schedules = [](const auto&, auto*) {},
                  .busy = std::bind_front(BusyClusters, folder),
                  .narrows = [](const auto&) { return false; },
                  .strip = [](const auto&, auto*) { return true; },
                  .coordinator = [] { return std::string(); }});
  pages.set_secure(false);
  v1::PageHolder holder;
  holder.set_who("viewer ann");
  *holder.mutable_ends_at() = ToProto(SystemClock().WallNow() + absl::Hours(1));
  const absl::StatusOr<std::string> invitation = pages.Invite(holder);
  if (!invitation.ok()) return invitation.status();
  const auto server =
      HttpServer::Start("127.0.0.1:0", nullptr, std::bind_front(&PageDesk::Answer, &pages), HttpCallers::kAnyone);
  if (!server.ok()) return server.status();
  std::cout << "http://127.0.0.1:" << (*server)->port() << "/sign-in?word=" << *invitation << std::endl;
  pages.Start();
  loop.Run();
  return absl::OkStatus();
}

}  // namespace
}  // namespace jettyfleet

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: recorded_server FOLDER\n";
    return 2;
  }
  std::cerr << jettyfleet::Serve(argv[1]) << "\n";
  return 1;
}
