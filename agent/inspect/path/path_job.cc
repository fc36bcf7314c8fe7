#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "agent/inspect/path/path_inspection.h"
#include "common/run_command.h"

namespace jettyfleet {
namespace {

struct KindName {
  PathJob::Kind kind;
  absl::string_view name;
};
constexpr KindName kKinds[] = {
    {PathJob::Kind::kInspect, "inspect"},
    {PathJob::Kind::kPlaceMarker, "place"},
    {PathJob::Kind::kLookForMarker, "look"},
    {PathJob::Kind::kRemoveMarker, "remove"},
};

bool ParseKind(absl::string_view name, PathJob::Kind* kind) {
  for (const KindName& known : kKinds) {
    if (known.name != name) continue;
    *kind = known.kind;
    return true;
  }
  return false;
}

bool ParseArgument(absl::string_view argument, PathJob* job) {
  if (absl::ConsumePrefix(&argument, "--kind=")) return ParseKind(argument, &job->kind);
  if (absl::ConsumePrefix(&argument, "--pid=")) return absl::SimpleAtoi(argument, &job->main_pid);
  if (absl::ConsumePrefix(&argument, "--reader=")) return absl::SimpleAtoi(argument, &job->reader_pids.emplace_back());
  if (absl::ConsumePrefix(&argument, "--user=")) {
    job->user = std::string(argument);
  } else if (absl::ConsumePrefix(&argument, "--group=")) {
    job->group = std::string(argument);
  } else if (absl::ConsumePrefix(&argument, "--content=")) {
    job->content = std::string(argument);
  } else if (absl::ConsumePrefix(&argument, "--marker=")) {
    job->markers.emplace_back(argument);
  } else if (absl::ConsumePrefix(&argument, "--path=")) {
    job->paths.emplace_back(argument);
  } else {
    return false;
  }
  return true;
}

// The worker itself answers after 2 s at the latest.
constexpr absl::Duration kDeadline = absl::Seconds(3);

absl::Status Why(const CommandOutput& output) {
  if (!output.status.ok()) {
    return absl::Status(output.status.code(), absl::StrCat("the path worker failed: ", output.status.message()));
  }
  return absl::InternalError(
      absl::StrCat("the process that inspects the path exited with ", output.exit_code, " and returned no result"));
}

}  // namespace

std::vector<std::string> ToArguments(const PathJob& job) {
  std::vector<std::string> arguments = {kPathWorkerName};
  for (const KindName& known : kKinds) {
    if (known.kind == job.kind) arguments.push_back(absl::StrCat("--kind=", known.name));
  }
  arguments.push_back(absl::StrCat("--pid=", job.main_pid));
  arguments.push_back(absl::StrCat("--user=", job.user));
  arguments.push_back(absl::StrCat("--group=", job.group));
  arguments.push_back(absl::StrCat("--content=", job.content));
  for (const std::string& marker : job.markers) arguments.push_back(absl::StrCat("--marker=", marker));
  for (const std::string& path : job.paths) arguments.push_back(absl::StrCat("--path=", path));
  for (const uint32_t pid : job.reader_pids) arguments.push_back(absl::StrCat("--reader=", pid));
  return arguments;
}

absl::StatusOr<PathJob> FromArguments(const std::vector<std::string>& arguments) {
  PathJob job;
  if (arguments.empty() || arguments.front() != kPathWorkerName) {
    return absl::InvalidArgumentError(absl::StrCat("the first argument is not ", kPathWorkerName));
  }
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    if (!ParseArgument(arguments[i], &job)) {
      return absl::InvalidArgumentError(absl::StrCat(kPathWorkerName, " does not know the argument ", arguments[i]));
    }
  }
  return job;
}

std::vector<absl::StatusOr<std::string>> AskPathWorker(const PathJob& job) {
  if (job.paths.empty()) return {};
  std::vector<std::string> argv = {"/proc/self/exe"};
  for (std::string& argument : ToArguments(job)) argv.push_back(std::move(argument));
  const CommandOutput output = RunCommand(argv, kDeadline);
  const std::optional<std::vector<std::string>> frames = ReadFrames(output.out);
  absl::Status status;
  if (!output.status.ok() || output.exit_code != 0 || !frames.has_value() || frames->empty()) {
    status = Why(output);
  } else if (!frames->front().empty()) {
    status = absl::UnavailableError(frames->front());
  } else if (frames->size() != 1 + 2 * job.paths.size()) {
    status = Why(output);
  }
  std::vector<absl::StatusOr<std::string>> answers;
  for (std::size_t i = 0; i < job.paths.size(); ++i) {
    if (!status.ok()) {
      answers.emplace_back(status);
    } else if (const std::string& why = (*frames)[1 + 2 * i]; !why.empty()) {
      answers.emplace_back(absl::UnavailableError(why));
    } else {
      answers.emplace_back((*frames)[2 + 2 * i]);
    }
  }
  return answers;
}

void AppendFrame(absl::string_view content, std::string* stream) {
  const uint32_t size = static_cast<uint32_t>(content.size());
  char bytes[sizeof size];
  std::memcpy(bytes, &size, sizeof size);
  stream->append(bytes, sizeof bytes);
  stream->append(content.data(), content.size());
}

std::optional<std::vector<std::string>> ReadFrames(absl::string_view stream) {
  std::vector<std::string> frames;
  while (!stream.empty()) {
    uint32_t size = 0;
    if (stream.size() < sizeof size) return std::nullopt;
    std::memcpy(&size, stream.data(), sizeof size);
    stream.remove_prefix(sizeof size);
    if (stream.size() < size) return std::nullopt;
    frames.emplace_back(stream.substr(0, size));
    stream.remove_prefix(size);
  }
  return frames;
}

}  // namespace jettyfleet
