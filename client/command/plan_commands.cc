#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "client/command/commands.h"
#include "client/command/config_folder.h"
#include "common/description/description_yaml.h"
#include "common/description/yaml_reader.h"
#include "common/file.h"
#include "common/json.h"
#include "common/proto_time.h"
#include "common/random.h"
#include "common/render/apache_config.h"
#include "common/render/config_files.h"
#include "common/render/fleet_views.h"
#include "common/render/nginx_config.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

// The cluster's tools take their time; each step has a deadline of its own at the coordinator.
constexpr absl::Duration kUsualApply = absl::Minutes(30);
constexpr absl::Duration kApplyRetryPause = absl::Seconds(5);
// The nodes are asked anew, and every step is tried on a copy of the CIB.
constexpr absl::Duration kUsualPlan = absl::Minutes(2);
// Each undo has a deadline of its own at the coordinator.
constexpr absl::Duration kUsualRestore = absl::Minutes(3);

struct DescriptionFile {
  std::string name;  // for messages
  std::string text;
};

grpc::Status Describe(Session& session, const Arguments& arguments, v1::DescribeResponse* response) {
  auto request = RequestOf<v1::DescribeRequest>(arguments);
  request.set_stored(arguments.stored);
  request.set_url(arguments.url);
  return session.Call(&FleetStub::Describe, request, response, kUsualPlan);
}

// Returns nothing if the coordinator cannot be asked, or has no description of that cluster.
std::optional<std::string> StoredText(Session& session, const std::string& cluster) {
  Arguments arguments;
  arguments.cluster = cluster;
  arguments.stored = true;
  v1::DescribeResponse response;
  if (!Describe(session, arguments, &response).ok()) return std::nullopt;
  return EmitDescription(response.description());
}

// Yes: it is in `description`, and its text in `file`. Otherwise the reason has been printed.
ExitCode ReadDescription(Session& session, const Arguments& arguments, DescriptionFile* file,
                         v1::ClusterDescription* description) {
  if (arguments.stored) {
    v1::DescribeResponse response;
    const grpc::Status status = Describe(session, arguments, &response);
    if (!status.ok()) return session.Fail(status);
    *description = std::move(*response.mutable_description());
    *file = {"the stored description", EmitDescription(*description)};
    return kExitYes;
  }
  const bool from_input = arguments.file == "-";
  const std::string name = from_input ? "standard input" : arguments.file;
  absl::StatusOr<std::string> text =
      from_input ? ReadDescriptor(0, name, kYamlLimitBytes) : ReadSmallFile(name, kYamlLimitBytes);
  std::vector<std::string> warnings;
  absl::StatusOr<v1::ClusterDescription> parsed = text.ok() ? ParseDescription(*text, name, &warnings) : text.status();
  if (!parsed.ok()) return FailUsage(session.console(), parsed.status().message());
  if (!arguments.cluster.empty() && arguments.cluster != parsed->cluster()) {
    return FailUsage(session.console(),
                     absl::StrCat(name, " describes cluster ", parsed->cluster(), ", not ", arguments.cluster));
  }
  for (std::string& warning : WarningsOnDescription(*text, name)) warnings.push_back(std::move(warning));
  for (const std::string& warning : warnings) PrintError(session.console(), "warning: " + warning);
  *file = {name, *std::move(text)};
  *description = *std::move(parsed);
  return kExitYes;
}

ExitCode Restore(Session& session, const Arguments& arguments, bool take_over) {
  auto request = RequestOf<v1::RestoreRequest>(arguments);
  request.set_take_over(take_over);
  return session.Start(&FleetStub::Restore, request, kUsualRestore, "jettyfleet status", [&](const auto& response) {
    session.Print(response, RenderRestoration);
    for (const v1::RestoreItem& item : response.items()) {
      if (item.undone() != v1::ANSWER_YES) return kExitNo;
    }
    return kExitYes;
  });
}

}  // namespace

ExitCode RunPlan(Session& session, const Arguments& arguments) {
  DescriptionFile file;
  v1::PlanRequest request;
  const ExitCode read = ReadDescription(session, arguments, &file, request.mutable_description());
  if (read != kExitYes) return read;
  return session.Ask(&FleetStub::Plan, request, kUsualPlan, [&](const v1::PlanResponse& response) {
    session.Print(response, RenderPlan);
    if (!response.refused().empty()) {
      PrintError(session.console(),
                 response.refused_path().empty()
                     ? response.refused()
                     : ErrorInDescription(file.text, file.name, response.refused_path(), response.refused()).message());
      return kExitRefused;
    }
    if (!arguments.tells_changes) return response.steps().empty() ? kExitYes : kExitNo;
    return response.steps().empty() && response.stores().empty() ? kExitYes : kExitChanges;
  });
}

ExitCode RunApply(Session& session, const Arguments& arguments) {
  const Console& console = session.console();
  DescriptionFile file;
  auto request = RequestOf<v1::ApplyRequest>(arguments);
  const ExitCode read = ReadDescription(session, arguments, &file, request.mutable_description());
  if (read != kExitYes) return read;
  request.set_allow_disruption(arguments.allow_disruption);
  // The rest of the time is left for the steps, so that the coordinator's reason arrives before the call ends.
  if (const auto timeout = session.settings().timeout) *request.mutable_ready_deadline() = ToProto(*timeout * 0.9);
  bool failed = false;
  const auto print = [&](const auto& progress) {
    failed = failed || progress.state() == v1::ApplyProgress::STATE_FAILED;
    console.out << (session.json() ? ToJsonLine(progress) : RenderApplyProgress(progress, console.colour))
                << std::flush;
  };
  const absl::Time end = absl::Now() + arguments.wait;
  grpc::Status status = session.Read(&FleetStub::Apply, request, kUsualApply, print);
  std::string announced;
  while (status.error_code() == grpc::FAILED_PRECONDITION && absl::Now() + kApplyRetryPause < end) {
    if (std::exchange(announced, status.error_message()) != status.error_message()) {
      PrintError(console, absl::StrCat("waiting: ", announced));
    }
    const std::optional<std::string> before = StoredText(session, request.description().cluster());
    absl::SleepFor(kApplyRetryPause);
    const std::optional<std::string> after = StoredText(session, request.description().cluster());
    if (before.has_value() && after.has_value() && before != after) {
      return FailWith(console,
                      "somebody applied another description while this command waited, and it may be newer; compare "
                      "them with 'jettyfleet plan', and apply again",
                      kExitRefused);
    }
    failed = false;
    request.set_request_id(RandomUuid());
    status = session.Read(&FleetStub::Apply, request, kUsualApply, print);
  }
  if (!status.ok()) return session.FailToStart(status, "jettyfleet verify");
  if (failed) return kExitNo;
  if (!session.json()) {
    console.out << "applied: " << Harmless(request.description().cluster()) << " matches its description" << std::endl;
  }
  return kExitYes;
}

ExitCode RunDescribe(Session& session, const Arguments& arguments) {
  if (arguments.with_configuration) return RunDescribeConfiguration(session, arguments);
  v1::DescribeResponse response;
  const grpc::Status status = Describe(session, arguments, &response);
  if (!status.ok()) return session.Fail(status);
  // A description of a later version may hold what this one cannot write as YAML.
  if (session.json()) return session.Print(response, "");
  return session.Print(response, DescriptionWithRemarks(response));
}

std::string DescriptionWithRemarks(const v1::DescribeResponse& response) {
  std::string text;
  for (const std::string& remark : response.remarks()) absl::StrAppend(&text, "# ", Harmless(remark), "\n");
  return text + EmitDescription(response.description());
}

namespace {

using FileRenderer = absl::FunctionRef<ConfigFiles(const v1::ClusterDescription&, const std::string& host)>;

ExitCode RenderConfiguration(Session& session, const Arguments& arguments, decltype(RenderHaproxy)& render,
                             FileRenderer render_files) {
  DescriptionFile file;
  v1::ClusterDescription description;
  if (const ExitCode read = ReadDescription(session, arguments, &file, &description); read != kExitYes) return read;
  if (!arguments.out.empty()) {
    const ConfigFiles files = render_files(description, arguments.host);
    const absl::Status written =
        files.ok() ? WriteConfigFiles(*files, arguments.out, session.console().out) : files.status();
    if (!written.ok()) return FailUsage(session.console(), written.message());
    for (const ConfigFile& file : *files) {
      if (file.needs_secrets)
        session.console().out << "before you install " << file.path
                              << ", provide the credentials that its comments name" << std::endl;
    }
    return kExitYes;
  }
  const absl::StatusOr<std::string> text = render(description, arguments.host);
  if (!text.ok()) return FailUsage(session.console(), text.status().message());
  session.console().out << *text << std::flush;
  return kExitYes;
}

}  // namespace

ExitCode RunRenderHaproxy(Session& session, const Arguments& arguments) {
  return RenderConfiguration(session, arguments, RenderHaproxy, HaproxyConfigFiles);
}

ExitCode RunRenderNginx(Session& session, const Arguments& arguments) {
  return RenderConfiguration(session, arguments, RenderNginx, NginxConfigFiles);
}

ExitCode RunRenderApache(Session& session, const Arguments& arguments) {
  constexpr int kKeyDigits = 32;
  const auto render_files = [](const v1::ClusterDescription& description, const std::string& host) {
    return ApacheConfigFiles(description, host, RandomHex(kKeyDigits));
  };
  return RenderConfiguration(session, arguments, RenderApache, render_files);
}

ExitCode RunRestore(Session& session, const Arguments& arguments) {
  return Restore(session, arguments, /*take_over=*/false);
}

ExitCode RunRestoreAndUnlock(Session& session, const Arguments& arguments) {
  return Restore(session, arguments, /*take_over=*/true);
}

}  // namespace jettyfleet
