#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "common/settings/program_keys.h"

namespace jettyfleet {
namespace {

using testing::StartsWith;

// Returns the values as "KEY=ITEM|ITEM", or the errors.
std::string Read(absl::Span<const ConfKey> keys, const std::string& text) {
  FileDiagnostics diagnostics{.file = "f", .is_strict = true};
  std::vector<std::string> lines;
  for (const auto& [key, value] : ReadConf(text, keys, &diagnostics))
    lines.push_back(key + "=" + absl::StrJoin(value.items, "|"));
  return absl::StrJoin(diagnostics.errors.empty() ? lines : diagnostics.errors, " ");
}

TEST(ConfReader, AgentAndClientAcceptTheSameLists) {
  for (const std::string list :
       {"\"a:1, b:2\"", "[\"a:1\", 'b:2',] # both", "a:1,b:2", "a:1 b:2 ; both", "[a:1, b:2]"}) {
    EXPECT_EQ(Read(AgentConfKeys(), "coordinator = " + list), "coordinator=a:1|b:2") << list;
    EXPECT_EQ(Read(ClientConfKeys(), "coordinator = " + list), "coordinator=a:1|b:2") << list;
  }
  EXPECT_EQ(Read(ClientConfKeys(), "coordinator = [::1]:1, [::2]:2"), "coordinator=[::1]:1|[::2]:2");
}

TEST(ConfReader, RepeatedKeysAddUpOrConflict) {
  EXPECT_EQ(Read(AgentConfKeys(), "coordinator=a:1\n# next\ncoordinator=b:2"), "coordinator=a:1|b:2");
  EXPECT_EQ(Read(AgentConfKeys(), "archives-below=/a\nnode=n\narchives-below='/b c'\nnode='n'"),
            "archives-below=/a|/b c node=n");
  EXPECT_EQ(Read(AgentConfKeys(), "coordinator=a:1\nnode=n\ncoordinator=b:2"), "coordinator=a:1|b:2 node=n");
  EXPECT_THAT(Read(ClientConfKeys(), "coordinator=a:1\ncoordinator=b:2"),
              StartsWith("f:2: 'coordinator' is already set on line 1;"));
}

TEST(ConfReader, ReadsValuesAsTheyAreMeant) {
  const std::pair<const char*, const char*> cases[] = {
      {"takeover-drill = Sat,Sun *-*-1..7 03:00 # monthly", "takeover-drill=Sat,Sun *-*-1..7 03:00"},
      {"state = \"/a#b\" # the \"disk\"", "state=/a#b"},
      {"state = /a#b", "state=/a"},
      {"state = ['/a']", "state=/a"},
      {"page = [::]:7413", "page=[::]:7413"},
      {"metrics =", "metrics="},
      {"access = \"\"", "access="},
      {"insecure = Off", "insecure=false"},
      {"debug = YES", "debug=true"},
      {"keep-days = 030", "keep-days=30"},
      {"keep-days = 90d", "keep-days=90"},
  };
  for (const auto& [text, value] : cases) EXPECT_EQ(Read(CoordinatorConfKeys(), text), value);
}

TEST(ConfReader, ErrorsNameTheLineButNoValue) {
  for (const std::string line :
       {"insecure =", "insecure = ''", "insecure = # no", "access =", "insecure = secret", "keep-days = 36h",
        "keep-days = 0", "state = 'secret", "state = 'a' 'secret'", "state = {{ secret }}", "state = “secret”",
        "listen = 7411", "metrics = secret:1", "password = secret", "secret", "secret==", "[secret]"}) {
    const std::string error = Read(CoordinatorConfKeys(), "\n" + line);
    EXPECT_THAT(error, StartsWith("f:2: ")) << line;
    EXPECT_THAT(error, testing::Not(testing::HasSubstr("secret")));
  }
}

TEST(ConfReader, WhatWorkedInEarlierVersionsIsOnlyAWarningAtRunTime) {
  const struct {
    absl::Span<const ConfKey> keys;
    const char* text;
    const char* key;
    const char* value;
  } cases[] = {
      {CoordinatorConfKeys(), "deny-list =", "deny-list", ""},
      {CoordinatorConfKeys(), "state = /srv/${a", "state", "/srv/${a"},
      {AgentConfKeys(), "configuration-below = None, /a", "configuration-below", "/a"},
      {ClientConfKeys(), "coordinator = a:1\ncoordinator = b:2", "coordinator", "b:2"},
  };
  for (const auto& one : cases) {
    FileDiagnostics diagnostics{"f"};
    EXPECT_EQ(ConfText(ReadConf(one.text, one.keys, &diagnostics), one.key), one.value);
    EXPECT_THAT(diagnostics.errors, testing::IsEmpty()) << one.text;
    EXPECT_THAT(diagnostics.warnings, testing::ElementsAre(Read(one.keys, one.text)));
  }
  EXPECT_EQ(Read(CoordinatorConfKeys(), "state = /srv/$${a}"), "state=/srv/${a}");
  for (const char* const text : {"insecure =", "access =", "state = /a\nstate = /b"}) {
    FileDiagnostics diagnostics{"f"};
    ReadConf(text, CoordinatorConfKeys(), &diagnostics);
    EXPECT_THAT(diagnostics.errors, testing::SizeIs(1)) << text;
  }
}

TEST(ConfReader, RefusesALineThatWasAppendedToAnother) {
  EXPECT_THAT(Read(CoordinatorConfKeys(), "host = ops-01debug = true"), StartsWith("f:1: this line contains two"));
  EXPECT_THAT(Read(AgentConfKeys(), "state = /aarchives-below = /b"), StartsWith("f:1: this line contains two"));
  EXPECT_EQ(Read(AgentConfKeys(), "state = /srv/cluster=blue # not state = /a"), "state=/srv/cluster=blue");
}

}  // namespace
}  // namespace jettyfleet
