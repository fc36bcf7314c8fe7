#include "coordinator/access/hidden_secrets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "proto/journal.pb.h"
#include "proto/request.pb.h"

namespace jettyfleet {
namespace {

template <typename Message>
Message HiddenFromAll(Message message) {
  HideSecretsIn(&message, [](const std::string&) { return false; });
  return message;
}

TEST(HiddenSecrets, EachKindOfBodyKeepsTheRest) {
  const std::pair<std::string, std::string> bodies[] = {
      {"user=bob&password=hunter2&go=1", "user=bob&password=***&go=1"},
      {R"({"user": "bob", "apiKey": "hunter2"})", R"({"user": "bob", "apiKey": ***})"},
      {"<login><user>bob</user><password>hunter2</password></login>",
       "<login><user>bob</user><password>***</password></login>"},
      {"--b\r\nContent-Disposition: form-data; name=\"pass\"\r\n\r\nhunter2\r\n--b--",
       "--b\r\nContent-Disposition: form-data; name=\"pass\"\r\n\r\n***\r\n--b--"},
      {"user%5Bpassword%5D=a b;c&jwt=d&x=1", "user%5Bpassword%5D=***&jwt=***&x=1"},
      {"user=${user}&password=${password}", "user=${user}&password=${password}"},
  };
  for (const auto& [body, hidden] : bodies) {
    v1::HttpRequest request;
    request.set_data(body);
    EXPECT_EQ(HiddenFromAll(request).data(), hidden);
    EXPECT_FALSE(HasHiddenSecret(request)) << body;
    EXPECT_EQ(HasHiddenSecret(HiddenFromAll(request)), body != hidden) << body;
  }
}

TEST(HiddenSecrets, AreFoundAtAnyDepthAndInMessages) {
  v1::JournalRecord record;
  record.set_cluster("blue");
  record.set_why("see http://lb/shop?page=1&access_token=hunter2 for the cause");
  v1::ClusterDescription* const description = record.mutable_apply_began()->mutable_description();
  description->mutable_traffic()->set_url("http://lb/?api_key=hunter2");
  v1::HealthDescription* const health = description->add_resources()->mutable_health();
  for (const char* const name : {"X-Api-Key", "Cookie", "Private-Token"})
    (*health->mutable_headers())[name] = "hunter2";
  (*health->mutable_headers())["X-Forwarded-Proto"] = "https";

  const v1::JournalRecord hidden = HiddenFromAll(record);
  EXPECT_THAT(hidden.DebugString(), testing::Not(testing::HasSubstr("hunter2")));
  EXPECT_EQ(hidden.why(), "see http://lb/shop?page=1&access_token=*** for the cause");
  EXPECT_EQ(hidden.apply_began().description().resources(0).health().headers().at("X-Forwarded-Proto"), "https");

  HideSecretsIn(&record, [](const std::string& cluster) { return cluster == "blue"; });
  EXPECT_EQ(record.apply_began().description().resources(0).health().headers().at("Cookie"), "hunter2");
}

TEST(HiddenSecrets, OtherStarsAreNoHiddenSecret) {
  v1::HttpRequest request;
  request.set_data("rating=***");
  request.set_text("[*]***");
  EXPECT_FALSE(HasHiddenSecret(request));
}

}  // namespace
}  // namespace jettyfleet
