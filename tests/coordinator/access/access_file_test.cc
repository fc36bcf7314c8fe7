// The access file: what it may say, what it allows, and what counts while it cannot be read.
#include "coordinator/access/access_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

constexpr char kRules[] = R"(groups:
  - {name: web, members: [alice, bob]}
rules:
  - {who: [web], may: [drill, deploy], clusters: [blue, green]}
  - {who: [bob], may: [patch], clusters: [blue]}
  - {who: [apprentice], may: [drill], labels: env=test}
  - {who: [ci], may: [deploy], labels: env=test, archives: [app]}
  - {who: [chief], may: [administer]}
  - {who: [auditor], may: [look]}
others: look
)";

v1::ClusterDescription Cluster(const std::string& name, const std::string& env) {
  v1::ClusterDescription cluster;
  cluster.set_cluster(name);
  if (!env.empty()) (*cluster.mutable_labels())["env"] = env;
  return cluster;
}

Identity Operator(const std::string& name) { return {"lab", Role::kOperator, "", name}; }

// "ldDpa": a letter for each right that `who` has there.
std::string Rights(const Identity& who, const v1::ClusterDescription* cluster) {
  AccessPolicy policy;
  policy.SetRules(*ParseAccessRules(kRules, "access.yaml"));
  std::string letters;
  for (const auto& [letter, right] : {std::pair{'l', Right::kLook},
                                      {'d', Right::kDrill},
                                      {'D', Right::kDeploy},
                                      {'p', Right::kPatch},
                                      {'a', Right::kAdminister}}) {
    if (policy.May(who, {right, cluster, {"app"}})) letters += letter;
  }
  return letters;
}

TEST(AccessFileTest, AllowsByNameGroupClusterAndLabel) {
  const v1::ClusterDescription blue = Cluster("blue", "");
  const v1::ClusterDescription test = Cluster("t1", "test");
  const v1::ClusterDescription prod = Cluster("p1", "prod");
  const struct {
    const char* who;
    const char* on_blue;
    const char* on_test;
    const char* on_prod;
    const char* everywhere;
  } cases[] = {
      {"alice", "ldD", "", "", ""},
      {"bob", "ldDp", "", "", ""},
      {"apprentice", "", "ld", "", ""},
      {"ci", "", "lD", "", ""},
      {"chief", "ldDpa", "ldDpa", "ldDpa", "ldDpa"},
      {"auditor", "l", "l", "l", "l"},
      {"stranger", "l", "l", "l", "l"},
  };
  for (const auto& c : cases) {
    SCOPED_TRACE(c.who);
    EXPECT_EQ(Rights(Operator(c.who), &blue), c.on_blue);
    EXPECT_EQ(Rights(Operator(c.who), &test), c.on_test);
    EXPECT_EQ(Rights(Operator(c.who), &prod), c.on_prod);
    EXPECT_EQ(Rights(Operator(c.who), nullptr), c.everywhere);
  }
  EXPECT_EQ(Rights({"lab", Role::kViewer, "", "chief"}, &blue), "l") << "a viewer's certificate never gives more";
}

TEST(AccessFileTest, ArchivesBelongToWhoMayDeployThem) {
  AccessPolicy policy;
  policy.SetRules(*ParseAccessRules(kRules, "access.yaml"));
  const v1::ClusterDescription test = Cluster("t1", "test");
  EXPECT_TRUE(policy.May(Operator("ci"), {Right::kDeploy, &test, {"app"}}));
  EXPECT_FALSE(policy.May(Operator("ci"), {Right::kDeploy, &test, {"app", "shop"}}));
}

TEST(AccessFileTest, WhatIsWrongIsNamedWithItsPlace) {
  const struct {
    const char* text;
    const char* message;
  } cases[] = {
      {"rules:\n  - {who: [a], may: [fly]}\n", "access.yaml:2:"},
      {"rules:\n  - {who: [a], may: [fly]}\n", "use one of look, drill, deploy, patch, administer"},
      {"rules:\n  - {who: [a], may: [look], labels: env}\n", "access.yaml:2:"},
      {"rules:\n  - {who: [a], may: [look], labels: env=test, clusters: [b]}\n", "write two rules"},
      {"rules:\n  - {who: [a], may: [look]}\nothers: everything\n", "by-role, look, nothing"},
      {"groups: [{name: a, members: [b]}, {name: a, members: [c]}]\nrules: [{who: [a], may: [look]}]\n",
       "another group"},
      {"groups: [{name: web-team, members: [b]}]\nrules: [{who: [web_team], may: [look]}]\n", "not used by any rule"},
      {"groups: [{name: web, members: [alice bob]}]\nrules: [{who: [web], may: [look]}]\n", "commas separate names"},
      {"rules: [{who: [alice@example.com], may: [look]}]\n", "not a group or the name of a certificate"},
      {"rules: [{who: ['*'], may: [look]}]\n", "access.yaml:1:"},
      {"rules: [{who: [a], may: [look], clusters: []}]\n", "remove the whole rule"},
      {"rules: [{who: [a], may: [deploy], archives: }]\n", "archives"},
      {"rules: []\n", "rules"},
      {"rule: []\n", "rule"},
  };
  for (const auto& c : cases) {
    const auto rules = ParseAccessRules(c.text, "access.yaml");
    ASSERT_FALSE(rules.ok()) << c.text;
    EXPECT_THAT(std::string(rules.status().message()), HasSubstr(c.message)) << c.text;
  }
}

class FollowedFileTest : public testing::Test {
 protected:
  void Write(const std::string& text) { std::ofstream(path_) << text; }
  static std::string Only(const std::string& who, const std::string& right) {
    return absl::StrCat("rules:\n  - {who: [", who, "], may: [", right, "]}\nothers: look\n");
  }
  const TemporaryDirectory directory_;
  const std::string path_ = directory_ / "access.yaml";
  const v1::ClusterDescription blue_ = Cluster("blue", "");
};

TEST_F(FollowedFileTest, AUserWhoIsRemovedTogetherWithATypoLosesAccess) {
  const std::string both = "groups: [{name: web, members: [alice, bob]}]\nrules: [{who: [web], may: [drill]}]\n";
  Write(both);
  AccessFile file(path_);
  const auto may_drill = [&](const char* name) { return file.May(Operator(name), {Right::kDrill, &blue_, {}}); };
  ASSERT_TRUE(may_drill("bob"));
  Write("");
  EXPECT_TRUE(may_drill("bob")) << "a file that is being written locks nobody out";
  const int version = file.Look().version;
  Write("groups: [{name: web, members: [alice]}]  # without bob\nrules: [{who: [web], may: [dril]}]\n");
  EXPECT_TRUE(may_drill("alice"));
  EXPECT_FALSE(file.May(Operator("bob"), {Right::kLook, &blue_, {}}));
  EXPECT_GT(file.Look().version, version) << "open streams have to end";
  EXPECT_THAT(std::string(file.Look().problem.message()), HasSubstr("without the removed users: bob"));
  Write(both);
  EXPECT_TRUE(may_drill("bob"));
}

TEST_F(FollowedFileTest, ABrokenFileChangesNothing) {
  Write(Only("alice", "drill"));
  AccessFile file(path_);
  EXPECT_TRUE(file.May(Operator("alice"), {Right::kDrill, &blue_, {}}));
  const int version = file.Look().version;
  Write("rules:\n  - {who: [alice], may: [administer]\n");
  EXPECT_FALSE(file.May(Operator("alice"), {Right::kAdminister, &blue_, {}}));
  EXPECT_TRUE(file.May(Operator("alice"), {Right::kDrill, &blue_, {}}));
  EXPECT_THAT(std::string(file.Look().problem.message()), HasSubstr("the last valid version stays in effect"));
  EXPECT_EQ(file.Look().version, version);
  Write(Only("alice", "patch"));
  EXPECT_FALSE(file.May(Operator("alice"), {Right::kDrill, &blue_, {}}));
  EXPECT_TRUE(file.Look().problem.ok());
  EXPECT_GT(file.Look().version, version);
}

TEST_F(FollowedFileTest, WithoutAnyRulesEverybodyMayOnlyLook) {
  AccessFile file(path_);
  EXPECT_TRUE(file.May(Operator("alice"), {Right::kLook, &blue_, {}}));
  EXPECT_FALSE(file.May(Operator("alice"), {Right::kDrill, &blue_, {}}));
  AccessFile remembers(path_);
  remembers.Remember(Only("alice", "drill"));
  EXPECT_TRUE(remembers.May(Operator("alice"), {Right::kDrill, &blue_, {}}));
  EXPECT_FALSE(remembers.Look().problem.ok()) << "the file is gone";
}

TEST_F(FollowedFileTest, SomebodyWhoIsNoLongerNamedGetsNothingAfterARestartToo) {
  Write("rules: [{who: [alice, bob], may: [drill]}]\n");
  AccessFile file(path_);
  EXPECT_TRUE(file.May(Operator("alice"), {Right::kDrill, &blue_, {}}));
  Write("rules: [{who: [bob], may: [drill]}]\n");
  EXPECT_FALSE(file.May(Operator("alice"), {Right::kLook, &blue_, {}}));
  AccessFile restarted(path_);
  restarted.Remember(file.Look().text, file.EverNamed());
  EXPECT_FALSE(restarted.May(Operator("alice"), {Right::kLook, &blue_, {}}));
  EXPECT_TRUE(restarted.May(Operator("dave"), {Right::kAdminister, &blue_, {}})) << "no rule ever named him";
  Write("rules: [{who: [bob], may: [drill]}]\nothers: by-role\n");
  EXPECT_TRUE(restarted.May(Operator("alice"), {Right::kAdminister, &blue_, {}}));
}

TEST_F(FollowedFileTest, AnUnusedGroupDoesNotKeepALeaversRights) {
  Write("groups: [{name: idle, members: [bob]}]\nrules: [{who: [alice], may: [drill]}]\n");
  AccessFile file(path_);
  file.Remember("groups: [{name: idle, members: [bob]}]\nrules: [{who: [alice, carol], may: [drill]}]\n");
  EXPECT_TRUE(file.Look().problem.ok());
  EXPECT_THAT(file.Look().warnings, testing::ElementsAre(HasSubstr("not used by any rule")));
  EXPECT_FALSE(file.May(Operator("carol"), {Right::kDrill, &blue_, {}}));
  EXPECT_FALSE(file.May(Operator("bob"), {Right::kLook, &blue_, {}}));
}

TEST_F(FollowedFileTest, RulesThatAnEarlierVersionAcceptedStayInForce) {
  const std::string text = "groups: [{name: idle, members: [bob]}]\nrules: [{who: [alice, a@b], may: [drill]}]\n";
  Write(text);
  AccessFile file(path_);
  file.Remember(text);
  EXPECT_THAT(std::string(file.Look().problem.message()), HasSubstr("not a group or the name of a certificate"));
  EXPECT_TRUE(file.May(Operator("alice"), {Right::kDrill, &blue_, {}}));
  EXPECT_FALSE(file.May(Operator("bob"), {Right::kLook, &blue_, {}}));
}

TEST_F(FollowedFileTest, ANameInAnotherCaseLimitsTheCallerAndIsListed) {
  Write("rules: [{who: [Alice, bob], may: [drill]}]\n");
  AccessFile file(path_);
  EXPECT_TRUE(file.May(Operator("alice"), {Right::kDrill, &blue_, {}}));
  EXPECT_FALSE(file.May(Operator("alice"), {Right::kAdminister, &blue_, {}}));
  for (const char* const name : {"alice", "bob", "dave"}) file.NoteCaller(Operator(name));
  EXPECT_THAT(file.OperatorsWithoutRule(), testing::ElementsAre(testing::Pair("alice", HasSubstr("only by case")),
                                                                testing::Pair("dave", HasSubstr("may do everything"))));
  Write("rules: [{who: [Alice], may: [administer]}]\nothers: nothing\n");
  EXPECT_FALSE(file.May(Operator("alice"), {Right::kLook, &blue_, {}}));
}

TEST(AccessFileTest, ChangesAreDescribedWhateverTheLayout) {
  const auto before = ParseAccessRules(
      "groups: [{name: web, members: [alice, bob]}]\nrules: [{who: [web], may: [drill, patch]}]\n", "a");
  const auto after = ParseAccessRules(
      "rules: [{who: [web], may: [patch, drill]}, {who: [ci], may: [deploy], clusters: [blue], archives: "
      "[app]}]\ngroups: [{name: web, members: [bob]}]\n",
      "a");
  EXPECT_THAT(DescribeChanges(*before, *after),
              testing::ElementsAre("removed: alice is in group web", "added: ci may deploy on blue (archives: app)"));
}

TEST_F(FollowedFileTest, WithoutAFileRolesAloneCount) {
  AccessFile file("");
  EXPECT_FALSE(file.Narrows(Operator("alice")));
  EXPECT_TRUE(file.May(Operator("alice"), {Right::kAdminister, &blue_, {}}));
}

}  // namespace
}  // namespace jettyfleet
