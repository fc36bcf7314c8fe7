#include <algorithm>

#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "client/command/archive_upload.h"
#include "client/command/commands.h"
#include "common/archive/archive_name.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kUsualAnswer = absl::Seconds(20);

}  // namespace

ExitCode RunArchivePush(Session& session, const Arguments& arguments) {
  for (const absl::Status& checked :
       {CheckArchiveName("name", arguments.name), CheckArchiveName("version", arguments.version)}) {
    if (!checked.ok()) return FailUsage(session.console(), checked.message());
  }
  const absl::StatusOr<LocalArchive> archive = OpenLocalArchive(arguments.file);
  if (!archive.ok()) return FailUsage(session.console(), archive.status().message());
  auto header = RequestOf<v1::PushHeader>(arguments);
  header.set_cannot_go_back(arguments.cannot_go_back);
  v1::PushArchiveResponse response;
  ArchiveUpload upload(session, *archive,
                       [](int attempt) { absl::SleepFor(std::min(absl::Seconds(attempt), absl::Seconds(5))); });
  const grpc::Status status = upload.Push(std::move(header), &response);
  if (!status.ok()) return session.FailMutation(status, "jettyfleet archive list");
  session.Print(response, RenderPush(response));
  if (!archive->left_out.empty()) {
    session.console().err << "left out: " << Harmless(absl::StrJoin(archive->left_out, ", ")) << std::endl;
  }
  return kExitYes;
}

ExitCode RunArchiveList(Session& session, const Arguments& arguments) {
  return session.Show(&v1::ArchiveService::Stub::ListArchives, RequestOf<v1::ListArchivesRequest>(arguments),
                      kUsualAnswer, RenderArchives);
}

ExitCode RunArchiveRemove(Session& session, const Arguments& arguments) {
  return session.Change(&v1::ArchiveService::Stub::RemoveArchive, RequestOf<v1::RemoveArchiveRequest>(arguments),
                        kUsualAnswer, "jettyfleet archive list",
                        [&](const auto& response) { return session.Print(response, RenderRemoval(response)); });
}

}  // namespace jettyfleet
