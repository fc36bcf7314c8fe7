#include "client/session.h"

#include <filesystem>
#include <system_error>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/console.h"
#include "client/coordinators.h"
#include "client/credentials_bundle.h"
#include "common/json.h"
#include "common/proto_time.h"
#include "common/render/text.h"
#include "common/result_codes.h"
#include "common/safeguards.h"
#include "common/tls/credentials.h"

namespace jettyfleet {
namespace {

constexpr int kMostMessageBytes = 64 << 20;
constexpr int kKeepaliveMs = 10000;
constexpr int kKeepaliveTimeoutMs = 5000;
// Longer than one attempt to connect (client/coordinators.cc).
constexpr absl::Duration kLongestReconnect = absl::Seconds(4);

grpc::ChannelArguments Arguments() {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(kMostMessageBytes);
  // A coordinator whose machine has gone must not leave a watching client waiting for ever.
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  return arguments;
}

// gRPC's own words for a connection that did not come about, or broke; all others are the coordinator's, which has been
// reached and cannot do now what was asked.
bool IsAboutTheConnection(const std::string& lower_what) {
  for (const absl::string_view words :
       {"failed to connect", "dns resolution", "c-ares", "socket closed", "connection", "broken pipe", "goaway",
        "endpoint", "keepalive", "recvmsg", "transport", "handshak", "stream removed"}) {
    if (absl::StrContains(lower_what, words)) return true;
  }
  return lower_what.empty();
}

// The words are not gRPC's: the coordinator has answered, and --timeout does not change how long it waits.
bool HasStoppedWaiting(const grpc::Status& status) {
  const std::string lower = absl::AsciiStrToLower(status.error_message());
  return status.error_code() == grpc::DEADLINE_EXCEEDED && !lower.empty() && !absl::StrContains(lower, "deadline");
}

std::string CertificateSource(const Settings& settings) {
  return settings.bundle.has_value() ? kCredentialsVariable : settings.certs;
}

absl::StatusOr<TlsMaterial> LoadOwnCertificate(const Settings& settings) {
  if (!settings.bundle.has_value()) return LoadTlsFiles(TlsFilesIn(settings.certs), absl::Now());
  const HostFile& bundle = *settings.bundle;
  const std::string place = absl::StrCat("in ", kCredentialsVariable);
  return CheckTlsTexts({kCredentialsVariable, place, place},
                       {bundle.ca_pem, bundle.own.certificate_pem, bundle.own.key_pem}, absl::Now());
}

std::string ExplainFailure(const grpc::Status& status, const Settings& settings) {
  const std::string& what = status.error_message();
  const std::string lower = absl::AsciiStrToLower(what);
  switch (status.error_code()) {
    case grpc::UNAVAILABLE:
      if (!IsAboutTheConnection(lower)) return what;
      if (absl::StrContains(lower, "dns resolution") || absl::StrContains(lower, "c-ares")) {
        return absl::StrCat("the coordinator cannot be reached: cannot resolve the host name in ",
                            settings.coordinator, " (--coordinator); check it with getent hosts");
      }
      return absl::StrCat("the coordinator cannot be reached: ", settings.coordinator, ": ", what,
                          "; check that it is running at that address (--coordinator) and that ",
                          settings.insecure
                              ? "it runs without TLS too (--insecure)"
                              : absl::StrCat(CertificateSource(settings), " is for the same fleet (--certs)"));
    case grpc::CANCELLED:
      return absl::StrCat("the coordinator ", settings.coordinator,
                          " cancelled the request, as it does while it stops; check that it is running");
    case grpc::DEADLINE_EXCEEDED:
      if (HasStoppedWaiting(status)) {
        return absl::StrCat(what,
                            "; the wait timed out on the coordinator, so run the same command again to wait longer");
      }
      return absl::StrCat("no answer in time: ", settings.coordinator, ": ", what,
                          "; try again, with a longer --timeout");
    case grpc::UNIMPLEMENTED:
      return absl::StrCat("not supported by this coordinator: ", settings.coordinator, ": ", what,
                          "; update the coordinator, or use a client of the same version");
    case grpc::UNAUTHENTICATED:
    case grpc::PERMISSION_DENIED:
      return absl::StrCat("not allowed: ", settings.coordinator, ": ", what);
    default:
      return what.empty()
                 ? absl::StrCat("the coordinator ", settings.coordinator, " returned error ",
                                static_cast<int>(status.error_code()), " without a reason; see the coordinator's log")
                 : what;
  }
}

absl::StatusOr<std::shared_ptr<grpc::ChannelCredentials>> PlainCredentials(const std::string& coordinators) {
  for (const std::string& coordinator : CoordinatorsIn(coordinators)) {
    if (const auto refused = InsecurePeerCredentials(coordinator); !refused.ok()) return refused;
  }
  return grpc::InsecureChannelCredentials();
}

bool MayHaveBeenDone(const grpc::Status& status) {
  if (HasStoppedWaiting(status)) return false;
  return status.error_code() == grpc::UNAVAILABLE || status.error_code() == grpc::DEADLINE_EXCEEDED ||
         status.error_code() == grpc::CANCELLED || status.error_code() == grpc::UNKNOWN;
}

}  // namespace

void PrintError(const Console& console, absl::string_view line) {
  console.err << "jettyfleet: " << Harmless(WithoutKeys(line)) << std::endl;
}

ExitCode FailWith(const Console& console, absl::string_view line, ExitCode code) {
  PrintError(console, line);
  return code;
}

ExitCode FailUsage(const Console& console, absl::string_view line) { return FailWith(console, line, kExitUsage); }

bool IsCoordinatorUnavailable(const grpc::Status& status) {
  // A gRPC server that is shutting down cancels the calls that still arrive on open connections.
  return status.error_code() == grpc::UNAVAILABLE || status.error_code() == grpc::CANCELLED;
}

Session::Session(const Settings& settings, const Console& console) : settings_(settings), console_(console) {}

ExitCode Session::Open() {
  if (settings_.insecure) {
    const auto credentials = PlainCredentials(settings_.coordinator);
    if (!credentials.ok()) return FailUsage(console_, absl::StrCat("--insecure: ", credentials.status().message()));
    return Dial(*credentials);
  }
  const bool has_bundle = settings_.bundle.has_value();
  if (std::error_code error; !has_bundle && !std::filesystem::exists(settings_.certs, error) && !error) {
    PrintError(console_,
               absl::StrCat("no certificate in ", settings_.certs,
                            "; ask your administrator for one, or give its directory with --certs. A pipeline "
                            "sets ",
                            kCredentialsVariable));
    return kExitUnreachable;
  }
  const auto own = LoadOwnCertificate(settings_);
  const auto credentials = own.ok() ? PeerCredentials(*own) : own.status();
  if (!credentials.ok()) {
    PrintError(console_, absl::StrCat(credentials.status().message(),
                                      has_bundle ? "" : "; use --certs for a different directory"));
    return kExitUnreachable;
  }
  if (const ExitCode dialled = Dial(*credentials); dialled != kExitYes) return dialled;
  const std::string note = CertificateNote(ToProto(own->info.not_after), absl::Now());
  // A script may read both streams as one.
  if (!note.empty() && settings_.output == Output::kTable) {
    PrintError(console_, absl::StrCat(CertificateSource(settings_), ": your ", note,
                                      "; ask for a new one (jettyfleet pki issue)"));
  }
  return kExitYes;
}

ExitCode Session::Dial(const std::shared_ptr<grpc::ChannelCredentials>& credentials) {
  auto channel = DialCoordinator(settings_.coordinator, credentials, Arguments());
  if (!channel.ok()) return FailUsage(console_, absl::StrCat("--coordinator: ", channel.status().message()));
  channel_ = *std::move(channel);
  return kExitYes;
}

ExitCode Session::Print(const google::protobuf::Message& response, const std::string& text) const {
  console_.out << (json() ? ToJson(response) : text) << std::flush;
  return kExitYes;
}

ExitCode Session::PrintLine(const google::protobuf::Message& response, const std::string& line) const {
  return Print(response, Harmless(line) + "\n");
}

std::unique_ptr<grpc::ClientContext> Session::Context(absl::Duration usual) const {
  auto context = std::make_unique<grpc::ClientContext>();
  const absl::Duration timeout = settings_.timeout.value_or(usual);
  if (timeout != absl::InfiniteDuration()) context->set_deadline(absl::ToChronoTime(absl::Now() + timeout));
  return context;
}

bool Session::PauseBeforeRetry(InterruptWatch& interrupts, absl::Duration pause) const {
  if (interrupts.Sleep(pause)) return true;
  channel_->WaitForConnected(absl::ToChronoTime(absl::Now() + kLongestReconnect));
  return interrupts.interrupted();
}

std::string Session::Explain(const grpc::Status& status) const { return ExplainFailure(status, settings_); }

ExitCode Session::Fail(const grpc::Status& status) const {
  return FailWith(console_, Explain(status), ExitCodeOf(status));
}

grpc::Status Session::CheckSafeguards(const google::protobuf::Message& request) const {
  const std::vector<const Safeguard*> safeguards = SafeguardsIn(request);
  if (safeguards.empty()) return grpc::Status::OK;
  v1::GetStatusRequest question;
  question.set_summary(true);
  question.set_worst(1);
  v1::GetStatusResponse status;
  if (grpc::Status asked = Call(&FleetStub::GetStatus, question, &status); !asked.ok()) return asked;
  for (const Safeguard* const safeguard : safeguards) {
    if (ActsOn(status, *safeguard)) continue;
    return {grpc::UNIMPLEMENTED, absl::StrCat("it would ignore ", safeguard->name, ", so nothing was sent")};
  }
  return grpc::Status::OK;
}

ExitCode Session::FailMutation(const grpc::Status& status, absl::string_view look) const {
  const absl::string_view hint = MayHaveBeenDone(status) ? "; the outcome is unknown; check it with: " : "";
  return FailWith(console_, absl::StrCat(Explain(status), hint, hint.empty() ? "" : look), ExitCodeOf(status));
}

ExitCode Session::FailToStart(const grpc::Status& status, absl::string_view look) const {
  if (json() && ExitCodeOf(status) == kExitRefused) {
    v1::Refusal refusal;
    refusal.set_state(v1::OPERATION_STATE_REFUSED);
    refusal.set_code(ParseRefusalCode(status.error_details()));
    refusal.set_reason(status.error_message());
    console_.out << ToJsonLine(refusal) << std::flush;
  }
  return FailMutation(status, look);
}

ExitCode ExitCodeOf(const grpc::Status& status) {
  switch (status.error_code()) {
    case grpc::OK:
      return kExitYes;
    case grpc::INVALID_ARGUMENT:
    case grpc::NOT_FOUND:
    case grpc::OUT_OF_RANGE:
    case grpc::ALREADY_EXISTS:
      return kExitUsage;
    case grpc::UNAVAILABLE:
    case grpc::UNAUTHENTICATED:
    case grpc::PERMISSION_DENIED:
    case grpc::DEADLINE_EXCEEDED:
    case grpc::CANCELLED:
    case grpc::UNIMPLEMENTED:
      return kExitUnreachable;
    case grpc::FAILED_PRECONDITION:
    case grpc::ABORTED:
    case grpc::RESOURCE_EXHAUSTED:
      return kExitRefused;
    case grpc::UNKNOWN:
    case grpc::INTERNAL:
    case grpc::DATA_LOSS:
    case grpc::DO_NOT_USE:
      return kExitNo;
  }
  return kExitNo;
}

ExitCode ExitCodeOf(v1::Answer answer) { return answer == v1::ANSWER_YES ? kExitYes : kExitNo; }

ExitCode ExitCodeOf(v1::OperationState state) {
  if (state == v1::OPERATION_STATE_PASSED) return kExitYes;
  if (state == v1::OPERATION_STATE_REFUSED) return kExitRefused;
  return kExitNo;
}

}  // namespace jettyfleet
