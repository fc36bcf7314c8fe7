#include "common/http/expected_response.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "common/http/described_request.h"
#include "common/secrets/request_secrets.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxTextBytes = 256;
constexpr int64_t kMaxCompiledTextBytes = 1 << 20;

}  // namespace

std::string RequestName(const v1::HttpRequest& request) {
  return absl::StrCat(MethodOf(request), " ", HideSecretsInQueries(request.path()));
}

absl::StatusOr<ExpectedResponse> ExpectedResponse::Of(const v1::HttpRequest& request, bool inherits_credentials) {
  ExpectedResponse expected;
  expected.name_ = RequestName(request);
  expected.status_ = request.status();
  expected.has_credentials_ = inherits_credentials || !request.credentials().empty();
  if (request.text().empty()) return expected;
  if (request.text().size() > kMaxTextBytes) {
    return absl::InvalidArgumentError(absl::StrCat("longer than ", kMaxTextBytes, " bytes"));
  }
  // Bodies are bytes, and one that is not valid UTF-8 has to match too.
  RE2::Options options(RE2::Latin1);
  options.set_log_errors(false);
  options.set_max_mem(kMaxCompiledTextBytes);
  expected.text_ = std::make_shared<const RE2>(request.text(), options);
  if (expected.text_->ok()) return expected;
  return absl::InvalidArgumentError(absl::StrCat("is not a valid regular expression (RE2): ", expected.text_->error()));
}

bool ExpectedResponse::AcceptsStatus(unsigned status) const {
  return status_ == 0 ? status >= 200 && status < 400 : status == status_;
}

std::string ExpectedResponse::Mismatch(unsigned status, absl::string_view body,
                                       absl::string_view credentials_key) const {
  if (AcceptsStatus(status)) {
    if (text_ == nullptr || RE2::PartialMatch(re2::StringPiece(body.data(), body.size()), *text_)) return "";
    return absl::StrCat(name_, " returned ", status, " without the expected text \"", OneLine(text_->pattern()), "\"");
  }
  std::string line = absl::StrCat(name_, " returned ", status);
  if (status_ != 0) absl::StrAppend(&line, ", expected ", status_);
  if (status != 401 && status != 403) return line;
  if (has_credentials_) return absl::StrCat(line, "; check the user and password of ", credentials_key);
  return absl::StrCat(line, "; if the request needs a login, set ", credentials_key);
}

}  // namespace jettyfleet
