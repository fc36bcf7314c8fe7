#include "common/settings/notify_conf.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace jettyfleet {
namespace {

using testing::StartsWith;

Recipient ReadSection(const std::string& text) {
  FileDiagnostics diagnostics{.file = "f", .is_strict = true};
  return ReadNotifyConf("[a] # first\n" + text, &diagnostics).at(0);
}

TEST(NotifyConf, MailGoesToEveryAddress) {
  for (const std::string addresses : {"a@x\nrecipient = b@x", "a@x, b@x # both", "['a@x', 'b@x']", "'a@x', 'b@x'"}) {
    EXPECT_EQ(ReadSection("program=mail\nrecipient=" + addresses).recipient, "a@x, b@x");
  }
  EXPECT_EQ(ReadSection("program=mail\nrecipient=\"Doe, J\" <a@x>").recipient, "\"Doe, J\" <a@x>");
  EXPECT_THAT(ReadSection("program=chat\nrecipient=http://a\nrecipient=http://b").error,
              StartsWith("f:4: 'recipient' is already set on line 3"));
}

TEST(NotifyConf, CommentsDoNotCutUrlsOrPasswords) {
  EXPECT_EQ(ReadSection("program=chat\nrecipient=\"http://a/x\"  # team").recipient, "http://a/x");
  EXPECT_EQ(ReadSection("program=chat\nrecipient=http://a/x#y #team").recipient, "http://a/x#y");
  for (const std::string password : {"#a", "a # b", "\"a", "[a,b]", "a\"#b", "${a};"}) {
    EXPECT_EQ(ReadSection("program=mail\npassword=" + password).options.at("password"), password);
    EXPECT_EQ(ReadSection("program=mail\npassword=\"" + password + "\"").options.at("password"), password);
  }
}

TEST(NotifyConf, OnlyShippedProgramsHaveFixedKeys) {
  for (const std::string key : {"at_least", "severity", "username"}) {
    EXPECT_THAT(ReadSection("program=mail\nrecipient=a@x\n" + key + "=x").error,
                StartsWith("f:4: unknown key '" + key));
    EXPECT_EQ(ReadSection("program=/bin/page\n" + key + "=#ops #dev").options.at(key), "#ops #dev");
  }
  EXPECT_EQ(ReadSection("program=icinga\nrecipient=https://a\nTest_Host=n\nuser=\nfrom=a@x").error, "");
}

TEST(NotifyConf, ASectionThatDeliveredInEarlierVersionsStillDoes) {
  FileDiagnostics diagnostics{"f"};
  const Recipient recipient =
      ReadNotifyConf("[a]\nprogram=chat\nrecipient=http://a/ab${cd\nchannel=ops", &diagnostics).at(0);
  EXPECT_EQ(recipient.error, "");
  EXPECT_EQ(recipient.recipient, "http://a/ab${cd");
  EXPECT_THAT(diagnostics.warnings, testing::UnorderedElementsAre(StartsWith("f:3: "), StartsWith("f:4: unknown key")));
}

TEST(NotifyConf, AnErrorStaysInItsSection) {
  FileDiagnostics diagnostics{"f"};
  const auto recipients = ReadNotifyConf("[a]\nprogram=mail\n[b]\nprogram=/bin/page\n", &diagnostics);
  EXPECT_EQ(recipients.at(0).error, "f:1: [a] has no 'recipient'");
  EXPECT_EQ(recipients.at(1).error, "");
}

}  // namespace
}  // namespace jettyfleet
