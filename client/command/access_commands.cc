#include <grpc/grpc_security_constants.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/coordinators.h"
#include "client/credentials_bundle.h"
#include "client/session.h"
#include "common/file.h"
#include "common/identity.h"
#include "common/pki/certificate.h"
#include "common/pki/directory.h"
#include "common/pki/issued.h"
#include "common/render/text.h"
#include "common/tls/credentials.h"
#include "common/tls/deny_list.h"
#include "proto/fleet_service.grpc.pb.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxAuthorityBytes = 64 << 10;
constexpr char kCannotBeDenied[] =
    "agents and clients have no deny list, so they accept the certificate until it expires. If its key is stolen, "
    "follow "
    "\"Replace the authority\" in the manual (/usr/share/doc/jettyfleet/reference/access.md)";

absl::StatusOr<std::shared_ptr<grpc::Channel>> ChannelOfAuthority(const std::string& directory,
                                                                  const std::string& coordinator) {
  const absl::StatusOr<AuthorityVoice> voice = SpeakForAuthority(directory, absl::Now());
  if (!voice.ok()) return voice.status();
  const auto credentials = PeerCredentials(
      TlsMaterial{voice->ca_pem, voice->own.certificate_pem, voice->own.key_pem, voice->identity, CertificateInfo()});
  if (!credentials.ok()) return credentials.status();
  return DialCoordinator(coordinator, *credentials, {});
}

// Returns the serial of the certificate that the coordinator shows, or nothing if it cannot be reached.
std::string SerialOfCoordinator(const Session& session, const std::string& directory) {
  const auto channel = ChannelOfAuthority(directory, session.settings().coordinator);
  if (!channel.ok()) return "";
  const auto context = session.Context(kUsual);
  v1::DenyCertificatesResponse response;
  // An empty request changes nothing.
  if (!v1::AccessService::NewStub(*channel)->DenyCertificates(context.get(), {}, &response).ok()) return "";
  const auto peer = context->auth_context();
  const std::vector<grpc::string_ref> pem = peer->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME);
  if (pem.empty()) return "";
  const absl::StatusOr<CertificateInfo> shown = InspectCertificate(absl::string_view(pem[0].data(), pem[0].size()));
  return shown.ok() ? shown->serial : "";
}

// Refuses a denial that would not take effect: only the coordinator has a deny list, and it checks only its callers.
absl::Status CheckDeniable(const Session& session, const std::string& directory, const std::string& typed_serial) {
  const absl::StatusOr<std::string> serial = NormaliseSerial(typed_serial);
  if (!serial.ok()) return serial.status();
  const auto refusal = [&serial](absl::string_view whose) {
    return absl::FailedPreconditionError(
        absl::StrCat("certificate ", *serial, " is ", whose, " and cannot be revoked: ", kCannotBeDenied));
  };
  const absl::StatusOr<std::string> pem = ReadSmallFile(directory + "/ca.pem", kMaxAuthorityBytes);
  const absl::StatusOr<CertificateInfo> authority = pem.ok() ? InspectCertificate(*pem) : pem.status();
  if (authority.ok() && authority->serial == *serial) return refusal("the CA's own");

  // A damaged record must not stand in the way of a denial.
  const std::vector<IssuedCertificate> issued = ReadIssued(directory).value_or(std::vector<IssuedCertificate>());
  const auto recorded = std::find_if(issued.begin(), issued.end(),
                                     [&serial](const IssuedCertificate& one) { return one.serial == *serial; });
  if (recorded != issued.end()) {
    return recorded->identity.role == Role::kCoordinator ? refusal("a coordinator's") : absl::OkStatus();
  }
  // Authorities of version 0.1 kept no record.
  if (SerialOfCoordinator(session, directory) == *serial) return refusal("the coordinator's");
  PrintError(session.console(),
             absl::StrCat(directory, "/issued does not record the owner of certificate ", *serial,
                          ". If it belongs to a coordinator or the web interface, ", kCannotBeDenied));
  return absl::OkStatus();
}

// Warns of coordinators' certificates on the deny list, where earlier versions put them without an objection.
void WarnOfListedCoordinators(const Console& console, const std::string& directory, absl::Time now) {
  const absl::StatusOr<std::vector<IssuedCertificate>> issued = ReadIssued(directory);
  const absl::StatusOr<Serials> denied = ReadDenyList(directory + "/denied");
  if (!issued.ok() || !denied.ok()) return;
  for (const IssuedCertificate& one : *issued) {
    if (one.identity.role != Role::kCoordinator || one.not_after <= now || !denied->contains(one.serial)) continue;
    PrintError(console, absl::StrCat("certificate ", one.serial, " in ", directory,
                                     "/denied is a coordinator's: ", kCannotBeDenied));
  }
}

// Tells the coordinator the authority's whole list, and who is no longer on it.
ExitCode Tell(const Session& session, const std::string& directory, const std::vector<std::string>& allowed) {
  const Settings& settings = session.settings();
  const Console& console = session.console();
  const std::string path = directory + "/denied";
  const absl::StatusOr<Serials> denied = ReadDenyList(path);
  if (!denied.ok()) return FailUsage(console, denied.status().message());
  v1::DenyCertificatesRequest request;
  *request.mutable_denied() = {denied->begin(), denied->end()};
  *request.mutable_allowed() = {allowed.begin(), allowed.end()};

  const auto channel = ChannelOfAuthority(directory, settings.coordinator);
  if (!channel.ok()) return FailUsage(console, channel.status().message());
  const auto context = session.Context(kUsual);
  v1::DenyCertificatesResponse response;
  const grpc::Status told = v1::AccessService::NewStub(*channel)->DenyCertificates(context.get(), request, &response);
  if (!told.ok()) {
    session.Fail(told);
    PrintError(console, absl::StrCat("NOT IN FORCE: ", path, " was updated, but the coordinator ", settings.coordinator,
                                     " has not confirmed the change. Once the coordinator is reachable, repeat your "
                                     "'jettyfleet pki ",
                                     allowed.empty() ? "deny" : "allow",
                                     "' command. Add --coordinator HOST:PORT "
                                     "if that address is wrong"));
    return kExitUnreachable;
  }
  if (response.still_denied_size() > 0) {
    PrintError(console,
               absl::StrCat("STILL DENIED: ", response.deny_list(), " on the coordinator's host still lists ",
                            absl::StrJoin(response.still_denied(), ", "), "; remove the entry from that file"));
    return kExitNo;
  }
  console.out << "confirmed by the coordinator " << settings.coordinator << ", which refuses " << response.refused()
              << (response.refused() == 1 ? " certificate" : " certificates") << " now" << std::endl;
  return kExitYes;
}

std::vector<std::string> PrintAll(const Console& console, const std::vector<IssuedCertificate>& certificates) {
  std::vector<std::string> serials;
  for (const IssuedCertificate& certificate : certificates) {
    console.out << certificate.serial << "  " << DescribeIdentity(certificate.identity) << "\n";
    serials.push_back(certificate.serial);
  }
  console.out << std::flush;
  return serials;
}

std::string RenderAccess(const v1::TestAccessResponse& response, bool colour) {
  std::string out = absl::StrCat(Harmless(WithoutKeys(response.who())),
                                 response.file().empty()
                                     ? ": the coordinator has no access file, so only the certificate's role applies\n"
                                     : "\n");
  Table table({{"CLUSTER"}, {"MAY"}, {"ARCHIVES"}});
  for (const v1::TestAccessResponse::Cluster& cluster : response.clusters()) {
    table.AddRow(
        {{cluster.cluster()}, {absl::StrJoin(cluster.may(), ", ")}, {absl::StrJoin(cluster.archives(), ", ")}});
  }
  return out +
         (table.empty() ? absl::StrCat(kIndent, "has no permissions on any cluster\n") : table.Render(colour, kIndent));
}

}  // namespace

ExitCode RunAccessTest(Session& session, const Arguments& arguments) {
  return session.Show(&v1::AccessService::Stub::TestAccess, RequestOf<v1::TestAccessRequest>(arguments), kUsual,
                      RenderAccess);
}

ExitCode RunDeny(Session& session, const Arguments& arguments) {
  const PkiArguments& pki = arguments.pki;
  const absl::Time now = absl::Now();
  if (!arguments.name.empty()) {
    const absl::StatusOr<std::vector<IssuedCertificate>> denied = DenyName(pki.directory, arguments.name, now);
    if (absl::IsNotFound(denied.status()) && arguments.name == RoleName(Role::kCoordinator)) {
      return FailUsage(session.console(),
                       absl::StrCat("the coordinator's certificate cannot be revoked: ", kCannotBeDenied));
    }
    if (!denied.ok()) return FailUsage(session.console(), denied.status().message());
    PrintAll(session.console(), *denied);
  } else if (!pki.serial.empty()) {
    const absl::Status deniable = CheckDeniable(session, pki.directory, pki.serial);
    if (!deniable.ok()) return FailUsage(session.console(), deniable.message());
    const absl::Status denied = DenySerial(pki.directory, pki.serial, now);
    if (!denied.ok()) return FailUsage(session.console(), denied.message());
  }
  WarnOfListedCoordinators(session.console(), pki.directory, now);
  return Tell(session, pki.directory, {});
}

ExitCode RunAllow(Session& session, const Arguments& arguments) {
  const PkiArguments& pki = arguments.pki;
  std::vector<std::string> allowed = {pki.serial};
  if (!arguments.name.empty()) {
    const absl::StatusOr<std::vector<IssuedCertificate>> found = AllowName(pki.directory, arguments.name);
    if (!found.ok()) return FailUsage(session.console(), found.status().message());
    allowed = PrintAll(session.console(), *found);
  } else if (const absl::Status taken = AllowSerial(pki.directory, pki.serial); !taken.ok()) {
    return FailUsage(session.console(), taken.message());
  }
  return Tell(session, pki.directory, allowed);
}

}  // namespace jettyfleet
