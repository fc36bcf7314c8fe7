#include "agent/observe/probe_secrets.h"

#include <sys/stat.h>

#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/file.h"
#include "common/http/described_request.h"
#include "common/identity.h"

namespace jettyfleet {
namespace {

struct SecretKind {
  const char* key;      // of the description
  const char* content;  // what the file has to hold
  std::size_t max_bytes;
};

// The limit keeps a job within the largest packet that a Unix socket takes by default.
constexpr SecretKind kClientCertificate = {"health.client_certificate", "a certificate and its key", 128 << 10};

absl::StatusOr<std::string> ReadSecret(const SecretKind& kind, const std::string& directory, const std::string& name) {
  // The name comes from the coordinator, and must not lead to another file of this host.
  if (const absl::Status good = CheckIdentityName(kind.key, name); !good.ok()) return good;
  const std::string path = absl::StrCat(directory, "/", name);
  absl::StatusOr<std::string> text = ReadSmallFile(path, kind.max_bytes);
  if (!text.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat(text.status().message(), "; ", kind.key, " needs it: write ", kind.content, " to it"));
  }
  struct stat file = {};
  if (stat(path.c_str(), &file) != 0 || (file.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
    return absl::FailedPreconditionError(absl::StrCat(path, ": other users can read this file; run chmod 600 ", path));
  }
  return text;
}

absl::StatusOr<PreparedRequest> PrepareMessage(const std::string& directory, const ProbeRequest& request) {
  v1::HttpRequest described;
  described.set_method(request.method);
  described.set_path(request.path);
  described.mutable_headers()->insert(request.headers.begin(), request.headers.end());
  described.set_data(request.data);
  if (request.credentials.empty()) return PrepareRequest(described, std::nullopt);
  const SecretKind kind = {request.credentials_key.c_str(),
                           HasPlaceholders(described) ? "USER:PASSWORD or the secret" : "USER:PASSWORD",
                           kMaxCredentialsBytes};
  const absl::StatusOr<std::string> text = ReadSecret(kind, directory, request.credentials);
  if (!text.ok()) return text.status();
  absl::StatusOr<PreparedRequest> message = PrepareRequest(described, *text);
  if (message.ok()) return message;
  return absl::FailedPreconditionError(
      absl::StrCat(directory, "/", request.credentials, ": ", message.status().message()));
}

}  // namespace

absl::StatusOr<ProbeJob> PrepareProbeJob(const std::string& directory, const ProbeRequest& request) {
  absl::StatusOr<PreparedRequest> message = PrepareMessage(directory, request);
  if (!message.ok()) return message.status();
  ProbeJob job = {.request = request, .message = *std::move(message)};
  if (!request.client_certificate.empty()) {
    absl::StatusOr<std::string> pem = ReadSecret(kClientCertificate, directory, request.client_certificate);
    if (!pem.ok()) return pem.status();
    job.certificate_file = absl::StrCat(directory, "/", request.client_certificate);
    job.certificate_pem = *std::move(pem);
  }
  return job;
}

}  // namespace jettyfleet
