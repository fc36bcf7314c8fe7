#include "common/http/described_request.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/http/expected_response.h"

namespace jettyfleet {
namespace {

using Headers = std::map<std::string, std::string>;

v1::HttpRequest Request(const std::string& text) {
  v1::HttpRequest request;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
  if (request.path().empty()) request.set_path("/a");
  return request;
}

TEST(DescribedRequestTest, NamesTheKeyThatIsWrong) {
  const std::pair<std::string, std::string> cases[] = {
      {"method: 'PUT' data: 'a' status: 201 text: 'a+' credentials: 'probe'", ""},
      {"headers {key: 'Authorization' value: 'Bearer ${secret}'}", ""},
      {"method: 'post'", "method"},
      {"method: 'CONNECT'", "method"},
      {"path: 'a'", "path"},
      {"path: '/a b'", "path"},
      {"path: '/a/${secret}?b'", "path"},
      {"headers {key: 'A' value: 'b\\r\\nC: d'}", "headers"},
      {"headers {key: 'authorization' value: 'Bearer abc'}", "headers"},
      {"data: 'a' headers {key: 'Content-Length' value: '9'}", "headers"},
      {absl::StrCat("data: '", std::string(16385, 'a'), "'"), "data"},
      {"credentials: '../pki/key.pem'", "credentials"},
      {"status: 99", "status"},
      {"text: '('", "text"},
      {"method: 'HEAD' text: 'a'", "text"},
  };
  for (const auto& [text, key] : cases) {
    EXPECT_EQ(FindRequestProblem(Request(text)).value_or(RequestProblem{}).key, key) << text.substr(0, 80);
  }
  EXPECT_EQ(FindRequestProblem(Request("credentials: 'ann:hunter2'"))->what.find("hunter2"), std::string::npos);
}

TEST(DescribedRequestTest, DataImpliesMethodAndContentType) {
  EXPECT_EQ(PrepareRequest(Request(""), std::nullopt)->method, "GET");
  EXPECT_EQ(PrepareRequest(Request(""), std::nullopt)->headers, Headers{});
  EXPECT_EQ(PrepareRequest(Request("data: 'a=b'"), std::nullopt)->method, "POST");
  EXPECT_EQ(PrepareRequest(Request("data: 'a=b'"), std::nullopt)->headers,
            (Headers{{"Content-Type", "application/x-www-form-urlencoded"}}));
  EXPECT_EQ(PrepareRequest(Request("data: ' [1]'"), std::nullopt)->headers,
            (Headers{{"Content-Type", "application/json"}}));
  EXPECT_TRUE(IsReadOnly(Request("method: 'HEAD'")));
  EXPECT_FALSE(IsReadOnly(Request("data: 'a'")));
}

TEST(DescribedRequestTest, CredentialsWithoutPlaceholdersAreBasicAuthentication) {
  EXPECT_EQ(PrepareRequest(Request(""), "probe:example\r\n")->headers,
            (Headers{{"Authorization", "Basic cHJvYmU6ZXhhbXBsZQ=="}}));
}

TEST(DescribedRequestTest, PlaceholdersAreEncodedForTheirPlace) {
  const std::string line = "a b:\"<&\\:${user}\n";
  const std::pair<std::string, std::string> cases[] = {
      {"data: 'u=${user}&p=${password}'", "u=a%20b&p=%22%3C%26%5C%3A%24%7Buser%7D"},
      {R"(data: '{"p": "${password}"}')", R"({"p": "\"<&\\:${user}"})"},
      {"data: '<p>${password}</p>' headers {key: 'content-type' value: 'text/xml'}",
       "<p>&quot;&lt;&amp;\\:${user}</p>"},
      {"data: '${secret}' headers {key: 'Content-Type' value: 'text/plain'}", "a b:\"<&\\:${user}"},
  };
  for (const auto& [text, body] : cases) {
    const PreparedRequest prepared = *PrepareRequest(Request(text), line);
    EXPECT_EQ(prepared.body, body);
    EXPECT_EQ(prepared.headers.size(), 1u) << text;
  }
  EXPECT_EQ(PrepareRequest(Request("headers {key: 'X-Key' value: 'k ${secret}'}"), "a+b/c=\n")->headers,
            (Headers{{"X-Key", "k a+b/c="}}));
}

TEST(DescribedRequestTest, RefusesCredentialsOfTheWrongForm) {
  const v1::HttpRequest token = Request("headers {key: 'X-Key' value: '${secret}'}");
  EXPECT_EQ(PrepareRequest(token, "a\nb: c").status().message(), "must contain the secret on one line");
  EXPECT_EQ(PrepareRequest(token, "\n").status().message(), "must contain the secret on one line");
  EXPECT_EQ(PrepareRequest(Request(""), "token").status().message(), "must contain USER:PASSWORD on one line");
  EXPECT_FALSE(PrepareRequest(Request("data: '${password}'"), "token").ok());
  EXPECT_FALSE(PrepareRequest(token, std::nullopt).ok());
}

TEST(DescribedRequestTest, OwnValuesGoBeforeDefaults) {
  const v1::HttpRequest merged =
      WithDefaults(Request("credentials: 'own' headers {key: 'a' value: '1'}"), "other", {{"A", "2"}, {"B", "3"}});
  EXPECT_EQ(merged.credentials(), "own");
  EXPECT_EQ(Headers(merged.headers().begin(), merged.headers().end()), (Headers{{"a", "1"}, {"B", "3"}}));
  EXPECT_EQ(WithDefaults(Request(""), "other", {}).credentials(), "other");
}

TEST(ExpectedResponseTest, NamesTheRequestAndTheStatus) {
  const struct {
    std::string request;
    unsigned status;
    std::string line;
  } cases[] = {
      {"", 302, ""},
      {"status: 404 text: 'he+llo'", 404, ""},
      {"", 500, "GET /a returned 500"},
      {"data: 'a' status: 201", 404, "POST /a returned 404, expected 201"},
      {"text: 'bye'", 200, "GET /a returned 200 without the expected text \"bye\""},
      {"", 401, "GET /a returned 401; if the request needs a login, set KEY"},
      {"credentials: 'probe'", 403, "GET /a returned 403; check the user and password of KEY"},
  };
  for (const auto& one : cases) {
    EXPECT_EQ(ExpectedResponse::Of(Request(one.request))->Mismatch(one.status, "\xff hello", "KEY"), one.line);
  }
}

TEST(DescribedRequestTest, ASecretInTheQueryIsEncodedAndStaysOutOfMessages) {
  const v1::HttpRequest request = Request("path: '/a?key=${secret}&b=1' credentials: 'api'");
  const absl::StatusOr<PreparedRequest> prepared = PrepareRequest(request, "x y&z\n");
  ASSERT_TRUE(prepared.ok()) << prepared.status();
  EXPECT_EQ(prepared->target, "/a?key=x%20y%26z&b=1");
  EXPECT_TRUE(prepared->headers.empty());
  EXPECT_EQ(RequestName(request), "GET /a?key=${secret}&b=1");
  EXPECT_EQ(RequestName(Request("path: '/a?token=hunter2&page=2'")), "GET /a?token=***&page=2");
}

}  // namespace
}  // namespace jettyfleet
