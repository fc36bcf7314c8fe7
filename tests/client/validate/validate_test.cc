#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "client/cli.h"
#include "client/command/time_argument.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

class ValidateTest : public testing::Test {
 protected:
  std::string Write(const std::string& name, const std::string& text) {
    std::ofstream(home_ / name) << text;
    return home_ / name;
  }

  int Client(const std::vector<std::string>& arguments) {
    output_.str("");
    return RunClient(arguments, {home_.path(), ""}, {output_, output_});
  }

  TemporaryDirectory home_;
  std::ostringstream output_;
};

TEST_F(ValidateTest, DetectsTheKindByContent) {
  const std::pair<std::string, std::string> cases[] = {
      {"access", "rules:\n- {who: [ada], may: [administer]}\n"},
      {"agent", "coordinator=a:1\nnode=n\ncluster=c"},
      {"coordinator", "state=/a\nkeep-days=3"},
      {"client", "coordinator=a:1\ncerts=/a"},
      {"notify", "[a]\nprogram=/bin/page"},
      {"os-update", "export SECURITY_ONLY=yes"},
      {"standby", "[Unit]\nAssertPathIsMountPoint=/a"},
  };
  for (const auto& [kind, text] : cases) {
    EXPECT_EQ(Client({"validate", Write("f", text)}), 0);
    EXPECT_EQ(output_.str(), home_ / "f: valid " + kind + " file\n");
  }
}

TEST_F(ValidateTest, AnAmbiguousFileNeedsANameOrAKind) {
  const std::string path = Write("f", "coordinator=a:1");
  EXPECT_EQ(Client({"validate", path}), 2);
  EXPECT_EQ(Client({"validate", "--kind", "client", path}), 0);
  EXPECT_EQ(Client({"validate", Write("client.conf", "coordinator=a:1")}), 0);
}

TEST_F(ValidateTest, RefusesADescriptionWhoseSecretWasHidden) {
  const std::string description =
      "apiVersion: jettyfleet/v1\nkind: Cluster\ncluster: blue\nresources:\n"
      "  - {name: jetty, unit: jetty9, ports: [8080], health: {port: 8080, path: '/health?token=***'}}\n";
  EXPECT_NE(Client({"validate", Write("cluster.yaml", description)}), 0);
  EXPECT_NE(output_.str().find("has *** in place of a secret"), std::string::npos) << output_.str();
}

TEST_F(ValidateTest, ReportsEveryFile) {
  EXPECT_EQ(Client({"validate", home_ / "none", Write("a", "cluster: c"), Write("b", "\ninsecure=yes"),
                    Write("c", "[Unit]\nAssertPathIsMountPoint=/a # disk"), Write("d", "node=n"),
                    Write("e", "certs=/a"), "-o", "json"}),
            2);
  for (const char* const text :
       {"/none: ", "/a:1:1: ", "/b:2: ", "/c:2: ", "/d:1: 'cluster'", "\"valid\": true", "\"valid\": false"}) {
    EXPECT_THAT(output_.str(), HasSubstr(text));
  }
}

TEST_F(ValidateTest, WorksWhileTheUsersOwnSettingsAreInvalid) {
  std::filesystem::create_directories(home_ / ".config/jettyfleet");
  Write(".config/jettyfleet/client.conf", "wrong");
  EXPECT_EQ(Client({"validate", "--print-schema"}), 0);
  EXPECT_THAT(output_.str(), HasSubstr("\"$schema\""));
  EXPECT_EQ(Client({"status"}), 2);
  EXPECT_THAT(output_.str(), HasSubstr("client.conf:1: "));
}

TEST_F(ValidateTest, VersionCanBeJson) {
  EXPECT_EQ(Client({"version", "-o", "json"}), 0);
  EXPECT_THAT(output_.str(), HasSubstr("\"version\": \""));
}

TEST(TimeArgument, IsADateOrADuration) {
  const absl::TimeZone zone = absl::FixedTimeZone(3600);
  const absl::Time now = absl::FromCivil(absl::CivilDay(2027, 1, 9), zone);
  for (const char* const text : {"2d", "2027-01-07", "2027-01-07 00:00", "2027-01-06T23:00:00Z"}) {
    EXPECT_EQ(ParseTimeArgument(text, TimeDirection::kPast, now, zone).value_or(now), now - absl::Hours(48)) << text;
  }
  EXPECT_EQ(ParseTimeArgument("90s", TimeDirection::kFuture, now, zone).value_or(now), now + absl::Seconds(90));
  for (const char* const text : {"", "2027", "20270107", "07-01-27", "2027-02-30"}) {
    EXPECT_FALSE(ParseTimeArgument(text, TimeDirection::kPast, now, zone).ok()) << text;
  }
}

}  // namespace
}  // namespace jettyfleet
