#include "coordinator/probe/traffic_requests.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/description/requests.h"
#include "common/file.h"
#include "common/http/credentials_file.h"
#include "common/identity.h"
#include "coordinator/probe/http_url.h"

namespace jettyfleet {
namespace {

absl::Status CredentialsError(absl::string_view problem) {
  return absl::FailedPreconditionError(absl::StrCat("traffic credentials on the coordinator's host: ", problem));
}

absl::StatusOr<std::string> ReadCredentials(const std::string& directory, const std::string& name) {
  // The name must not lead to another file, such as the coordinator's key.
  if (const absl::Status named = CheckIdentityName("credentials", name); !named.ok()) return named;
  const std::string path = absl::StrCat(directory, "/", name);
  absl::StatusOr<std::string> text = ReadSmallFile(path, kMaxCredentialsBytes);
  if (!text.ok()) {
    return CredentialsError(absl::StrCat(text.status().message(),
                                         "; write USER:PASSWORD or a token to that file, and run 'chmod 711 ",
                                         directory, "; chown jettyfleet ", path, "; chmod 600 ", path, "'"));
  }
  struct stat file = {};
  if (stat(path.c_str(), &file) != 0 || (file.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
    return CredentialsError(absl::StrCat(path, ": other users can read this file; run 'chown jettyfleet ", path,
                                         "; chmod 600 ", path, "'"));
  }
  return text;
}

std::string CredentialsKey(const v1::TrafficDescription& traffic, int index) {
  if (index < traffic.requests_size() && !traffic.requests(index).credentials().empty()) {
    return absl::StrCat("traffic.requests[", index, "].credentials");
  }
  return traffic.url_login().empty() ? "traffic.credentials" : "traffic.url";
}

absl::StatusOr<PreparedRequest> PrepareWithLogin(const v1::HttpRequest& request, const v1::TrafficDescription& traffic,
                                                 const std::string& directory) {
  if (request.credentials().empty()) {
    if (!traffic.url_login().empty()) return PrepareRequest(request, traffic.url_login());
    if (traffic.url_login_key().empty()) return PrepareRequest(request, std::nullopt);
    return absl::FailedPreconditionError(
        "the credentials in traffic.url are not stored; include them in the description and apply it again");
  }
  const absl::StatusOr<std::string> text = ReadCredentials(directory, request.credentials());
  if (!text.ok()) return text.status();
  const std::string host = ParseHttpUrl(traffic.url()).value_or(HttpUrl()).host;
  if (!ParseCredentialsFile(*text).MayBeSentTo(host)) {
    return CredentialsError(absl::StrCat(directory, "/", request.credentials(), " may not be sent to ", host,
                                         "; if it should be, add that name to the file's line 'hosts ='"));
  }
  absl::StatusOr<PreparedRequest> prepared = PrepareRequest(request, *text);
  if (prepared.ok()) return prepared;
  return CredentialsError(absl::StrCat(directory, "/", request.credentials(), ": ", prepared.status().message()));
}

}  // namespace

absl::StatusOr<std::vector<TrafficRequest>> PrepareTrafficRequests(const v1::TrafficDescription& traffic,
                                                                   const std::string& directory) {
  std::vector<TrafficRequest> requests;
  for (const v1::HttpRequest& described : TrafficRequestsOf(traffic)) {
    absl::StatusOr<PreparedRequest> prepared = PrepareWithLogin(described, traffic, directory);
    if (!prepared.ok()) return prepared.status();
    absl::StatusOr<ExpectedResponse> expected =
        ExpectedResponse::Of(described, /*inherits_credentials=*/!traffic.url_login().empty());
    if (!expected.ok()) return expected.status();
    requests.push_back({described, *std::move(prepared), *std::move(expected),
                        CredentialsKey(traffic, static_cast<int>(requests.size()))});
  }
  return requests;
}

absl::Status CheckAuthoritiesAreReadable(const std::string& file) {
  if (file.empty() || access(file.c_str(), R_OK) == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("traffic.authorities ", file, ": the coordinator cannot read it (", std::strerror(errno),
                   "); copy the file to /etc/jettyfleet on the coordinator's host, with the mode 644, and apply a "
                   "description with that path"));
}

absl::Status CheckTrafficFiles(const v1::ClusterDescription& description, const UrlLogins& logins,
                               const std::string& directory) {
  absl::Status status = PrepareTrafficRequests(WithUrlLogin(description.traffic(), logins), directory).status();
  status.Update(CheckAuthoritiesAreReadable(description.traffic().authorities()));
  for (const v1::ResourceDescription& resource : description.resources()) {
    status.Update(PrepareTrafficRequests(WithUrlLogin(resource.traffic(), logins), directory).status());
    status.Update(CheckAuthoritiesAreReadable(resource.traffic().authorities()));
  }
  return status;
}

}  // namespace jettyfleet
