// Which coordinator is called: the first that can be reached of the hosts on which it may run; as whom, and how answers
// are printed.
#ifndef JETTYFLEET_CLIENT_COORDINATORS_H_
#define JETTYFLEET_CLIENT_COORDINATORS_H_

#include <grpcpp/channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/channel_arguments.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "common/pki/host_file.h"

namespace jettyfleet {

// Of "a:7411, b:7411"; one alone is a list, too.
std::vector<std::string> CoordinatorsIn(absl::string_view text);

// Where one of them can be reached, as gRPC writes a peer: "ipv4:10.0.0.1:7411" or "ipv6:%5Bfd00::1%5D:7411".
struct CoordinatorAddress {
  std::string coordinator;
  std::string address;
};

// gRPC's name for all of them, which it tries in this order at each connection. Empty: there is none.
std::string TargetOf(const std::vector<CoordinatorAddress>& addresses);

// Connects at the first call, and again by itself when the connection breaks: then a coordinator that has moved is
// found. A host that does not answer holds it up for 3 s. InvalidArgument: one of several is not HOST:PORT.
absl::StatusOr<std::shared_ptr<grpc::Channel>> DialCoordinator(
    const std::string& coordinators, const std::shared_ptr<grpc::ChannelCredentials>& credentials,
    grpc::ChannelArguments arguments);

// The one of `coordinators` that has answered as `peer` (grpc::ClientContext::peer); the first where that is not known.
std::string CoordinatorAt(const std::string& peer, const std::string& coordinators);

enum class Output { kTable, kJson, kJunit, kHtml };

struct Settings {
  std::string coordinator = "localhost:7411";  // or several between commas (client/coordinators.h)
  std::string certs;                           // directory of ca.pem, cert.pem, key.pem
  // These credentials from JETTYFLEET_CREDENTIALS are used instead of `certs`.
  std::optional<HostFile> bundle;
  bool insecure = false;
  Output output = Output::kTable;
  std::optional<absl::Duration> timeout;  // unset: what suits the command
  // These are about lines of client.conf that work although `jettyfleet validate` refuses them.
  std::vector<std::string> warnings;
};

// What may stand in ~/.config/jettyfleet/client.conf: `coordinator = HOST:PORT` (or a list, between commas)
// and `certs = DIRECTORY`, one a line, in quotes or without; '#' begins a comment. Empty where it is not given.
struct SettingsFile {
  std::string coordinator;
  std::string certs;
  std::vector<std::string> warnings;
};

// InvalidArgument names the line.
absl::StatusOr<SettingsFile> ParseSettingsFile(absl::string_view text, const std::string& path = "client.conf");

// The settings where the command line says nothing: those of client.conf below `home`, and `environment` (the value of
// JETTYFLEET_COORDINATOR) before its coordinator. A missing
// file is none; a wrong one is InvalidArgument. `credentials` is the value of JETTYFLEET_CREDENTIALS, which comes
// before client.conf. All three may be empty.
absl::StatusOr<Settings> DefaultSettings(const std::string& home, const std::string& environment,
                                         const std::string& credentials = "");

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_COORDINATORS_H_
