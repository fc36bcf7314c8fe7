#include "common/http/described_request.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/http/credentials_file.h"
#include "common/http/expected_response.h"
#include "common/identity.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxMethodBytes = 16;
constexpr std::size_t kMaxPathBytes = 1024;
constexpr std::size_t kMaxHeaders = 16;
constexpr std::size_t kMaxHeaderBytes = 1024;
constexpr std::size_t kMaxDataBytes = 16384;

constexpr char kUserPlaceholder[] = "${user}";
constexpr char kPasswordPlaceholder[] = "${password}";
constexpr char kSecretPlaceholder[] = "${secret}";

constexpr char kFormType[] = "application/x-www-form-urlencoded";

bool ContainsPlaceholder(absl::string_view text) {
  return absl::StrContains(text, kUserPlaceholder) || absl::StrContains(text, kPasswordPlaceholder) ||
         absl::StrContains(text, kSecretPlaceholder);
}

bool RequestContains(const v1::HttpRequest& request, absl::string_view placeholder) {
  return absl::StrContains(request.data(), placeholder) || absl::StrContains(request.path(), placeholder) ||
         absl::c_any_of(request.headers(),
                        [placeholder](const auto& header) { return absl::StrContains(header.second, placeholder); });
}

// Returns the header's value, or nullptr if there is none. Names of headers do not depend on case.
template <typename Headers>
const std::string* FindHeader(const Headers& headers, absl::string_view name) {
  for (const auto& header : headers) {
    if (absl::EqualsIgnoreCase(header.first, name)) return &header.second;
  }
  return nullptr;
}

// Each of the next three functions returns what is wrong, or an empty string.

std::string MethodProblem(const std::string& method) {
  if (method.size() > kMaxMethodBytes || !absl::c_all_of(method, absl::ascii_isupper) || method == "CONNECT") {
    return "must be an HTTP method in capitals, such as GET, POST or PUT";
  }
  return "";
}

std::string PathProblem(const std::string& path) {
  if (absl::c_any_of(path, [](unsigned char c) { return c > 0x7f; })) {
    return "must be percent-encoded, as a browser sends it: write %C3%B6 for an o with an umlaut";
  }
  if (!absl::StartsWith(path, "/") || path.size() > kMaxPathBytes || !absl::c_all_of(path, absl::ascii_isgraph)) {
    return "must begin with '/' and contain no spaces";
  }
  if (ContainsPlaceholder(path.substr(0, path.find('?'))))
    return "cannot contain credentials before the '?'; put them into headers, data or the query";
  return "";
}

std::string HeadersProblem(const v1::HttpRequest& request) {
  if (request.headers().size() > kMaxHeaders) return absl::StrCat("more than ", kMaxHeaders, " headers");
  // A protobuf map has no order, and the first problem should be the same each time.
  for (const auto& [name, value] :
       std::map<std::string, std::string>(request.headers().begin(), request.headers().end())) {
    const bool is_name =
        !name.empty() && absl::c_all_of(name, [](char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; });
    if (!is_name || name.size() + value.size() > kMaxHeaderBytes || !absl::c_all_of(value, absl::ascii_isprint)) {
      return "must map header names to values, such as X-Forwarded-Proto: https";
    }
    if (absl::EqualsIgnoreCase(name, "Authorization") && !ContainsPlaceholder(value)) {
      return "must not contain a literal Authorization value. Put the secret in a file, and set 'credentials' to the "
             "file's name. For a token, write Authorization: \"Bearer ${secret}\"";
    }
    const bool is_framing =
        absl::EqualsIgnoreCase(name, "Content-Length") || absl::EqualsIgnoreCase(name, "Transfer-Encoding");
    if (is_framing && !request.data().empty()) {
      return absl::StrCat("must not contain ", name, ", which is set automatically from 'data'");
    }
  }
  return "";
}

std::string Unencoded(absl::string_view text) { return std::string(text); }

std::string FormEncoded(absl::string_view text) {
  std::string encoded;
  for (const char c : text) {
    if (absl::ascii_isalnum(c) || absl::StrContains("-._~", c)) {
      encoded += c;
    } else {
      absl::StrAppend(&encoded, "%", absl::AsciiStrToUpper(absl::BytesToHexString({&c, 1})));
    }
  }
  return encoded;
}

// Credentials have no control characters, so these two are all that a JSON string has to escape.
std::string JsonEncoded(absl::string_view text) { return absl::StrReplaceAll(text, {{"\\", "\\\\"}, {"\"", "\\\""}}); }

std::string XmlEncoded(absl::string_view text) {
  return absl::StrReplaceAll(text, {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}, {"'", "&apos;"}});
}

using Encoder = std::string (*)(absl::string_view);

Encoder EncoderFor(absl::string_view content_type) {
  const std::string type = absl::AsciiStrToLower(content_type.substr(0, content_type.find(';')));
  if (absl::StrContains(type, kFormType)) return FormEncoded;
  if (absl::StrContains(type, "json")) return JsonEncoded;
  if (absl::StrContains(type, "xml")) return XmlEncoded;
  return Unencoded;
}

const char* DefaultContentType(absl::string_view data) {
  data = absl::StripLeadingAsciiWhitespace(data);
  return absl::StartsWith(data, "{") || absl::StartsWith(data, "[") ? "application/json" : kFormType;
}

// This replaces in one pass, so a password that looks like a placeholder stays as it is.
std::string Substitute(absl::string_view text, absl::string_view line, Encoder encode) {
  const std::size_t colon = line.find(':');
  const absl::string_view password = colon == absl::string_view::npos ? "" : line.substr(colon + 1);
  return absl::StrReplaceAll(text, {{kUserPlaceholder, encode(line.substr(0, colon))},
                                    {kPasswordPlaceholder, encode(password)},
                                    {kSecretPlaceholder, encode(line)}});
}

absl::StatusOr<std::string> CredentialsLine(const v1::HttpRequest& request, const std::string& text) {
  std::string line = ParseCredentialsFile(text).secret;
  const bool is_one_line = !line.empty() && absl::c_none_of(line, absl::ascii_iscntrl);
  const bool needs_user = !HasPlaceholders(request) || RequestContains(request, kUserPlaceholder) ||
                          RequestContains(request, kPasswordPlaceholder);
  if (needs_user && !(is_one_line && absl::StrContains(line, ':') && line[0] != ':')) {
    return absl::FailedPreconditionError("must contain USER:PASSWORD on one line");
  }
  if (!is_one_line) return absl::FailedPreconditionError("must contain the secret on one line");
  return line;
}

}  // namespace

std::optional<RequestProblem> FindRequestProblem(const v1::HttpRequest& request) {
  if (std::string what = MethodProblem(request.method()); !what.empty()) return RequestProblem{"method", what};
  if (std::string what = PathProblem(request.path()); !what.empty()) return RequestProblem{"path", what};
  if (std::string what = HeadersProblem(request); !what.empty()) return RequestProblem{"headers", what};
  if (request.data().size() > kMaxDataBytes) {
    return RequestProblem{"data", absl::StrCat("longer than ", kMaxDataBytes, " bytes")};
  }
  if (!request.credentials().empty()) {
    const absl::Status named = CheckIdentityName("name", request.credentials());
    // The usual message quotes the name, which may be a password that was written here by mistake.
    if (!named.ok()) {
      return RequestProblem{"credentials",
                            "must be the name of a file in /etc/jettyfleet/credentials, such as probe, and not a path "
                            "or the password itself"};
    }
  }
  if (request.status() != 0 && (request.status() < 100 || request.status() > 599)) {
    return RequestProblem{"status", absl::StrCat(request.status(), " is out of range; use 100 to 599")};
  }
  if (const auto expected = ExpectedResponse::Of(request); !expected.ok()) {
    return RequestProblem{"text", std::string(expected.status().message())};
  }
  if (request.method() == "HEAD" && !request.text().empty()) {
    return RequestProblem{"text", "cannot be used with HEAD, because the response has no body; use GET"};
  }
  return std::nullopt;
}

std::string MethodOf(const v1::HttpRequest& request) {
  if (!request.method().empty()) return request.method();
  return request.data().empty() ? "GET" : "POST";
}

bool IsReadOnly(const v1::HttpRequest& request) {
  const std::string method = MethodOf(request);
  return method == "GET" || method == "HEAD";
}

std::map<std::string, std::string> HeadersOf(const v1::HttpRequest& request) {
  std::map<std::string, std::string> headers(request.headers().begin(), request.headers().end());
  if (!request.data().empty() && FindHeader(headers, "Content-Type") == nullptr) {
    headers["Content-Type"] = DefaultContentType(request.data());
  }
  return headers;
}

bool HasPlaceholders(const v1::HttpRequest& request) {
  return ContainsPlaceholder(request.data()) || ContainsPlaceholder(request.path()) ||
         absl::c_any_of(request.headers(), [](const auto& header) { return ContainsPlaceholder(header.second); });
}

v1::HttpRequest WithDefaults(v1::HttpRequest request, const std::string& credentials,
                             const std::map<std::string, std::string>& headers) {
  if (request.credentials().empty()) request.set_credentials(credentials);
  for (const auto& [name, value] : headers) {
    if (FindHeader(request.headers(), name) == nullptr) (*request.mutable_headers())[name] = value;
  }
  return request;
}

absl::StatusOr<PreparedRequest> PrepareRequest(const v1::HttpRequest& request,
                                               const std::optional<std::string>& credentials_text) {
  PreparedRequest prepared{
      .method = MethodOf(request), .target = request.path(), .headers = HeadersOf(request), .body = request.data()};
  if (!credentials_text.has_value()) {
    if (!HasPlaceholders(request)) return prepared;
    return absl::FailedPreconditionError(
        absl::StrCat(RequestName(request), " uses ${user}, ${password} or ${secret}, but 'credentials' is not set"));
  }
  const absl::StatusOr<std::string> line = CredentialsLine(request, *credentials_text);
  if (!line.ok()) return line.status();
  if (!HasPlaceholders(request)) {
    std::erase_if(prepared.headers,
                  [](const auto& header) { return absl::EqualsIgnoreCase(header.first, "Authorization"); });
    prepared.headers["Authorization"] = absl::StrCat("Basic ", absl::Base64Escape(*line));
    return prepared;
  }
  if (!prepared.body.empty()) {
    prepared.body = Substitute(prepared.body, *line, EncoderFor(*FindHeader(prepared.headers, "Content-Type")));
  }
  prepared.target = Substitute(prepared.target, *line, FormEncoded);
  for (auto& [name, value] : prepared.headers) value = Substitute(value, *line, Unencoded);
  return prepared;
}

}  // namespace jettyfleet
