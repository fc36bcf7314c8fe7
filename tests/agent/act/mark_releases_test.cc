#include "tests/agent/act/actor_fixture.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::Not;
using testing::StartsWith;

constexpr char kMark[] = "jettyfleet-release-jetty-app.war";
const std::string kOne(64, '1');    // NOLINT(runtime/string): of tests only
const std::string kTwo(64, '2');    // NOLINT(runtime/string)
const std::string kThree(64, '3');  // NOLINT(runtime/string)

class MarkReleasesTest : public ActorFixture {
 protected:
  v1::Action Mark(const std::vector<std::pair<std::string, std::string>>& nodes,
                  const std::vector<std::string>& allowed) {
    v1::Action action = NewAction();
    v1::MarkReleases& act = *action.mutable_mark_releases();
    act.set_mark(kMark);
    act.set_clone("jetty-clone");
    for (const auto& [node, release] : nodes) {
      v1::NodeMark* const marked = act.add_nodes();
      marked->set_node(node);
      marked->set_release(release);
    }
    for (const std::string& release : allowed) act.add_allowed(release);
    return action;
  }
  v1::Action Admit() { return Mark({{"node-01", kOne}, {"node-02", kOne}, {"node-03", ""}}, {kTwo, kOne}); }
  bool HasRelease(const std::string& node, const std::string& release) const {
    return cluster_.Has(absl::StrCat("//node[@uname='", node, "']/instance_attributes/nvpair[@name='", kMark,
                                     "'][@value='", release, "']"));
  }
  bool Allows(const std::vector<std::string>& releases) const {
    std::string xpath = absl::StrCat(
        "//constraints/rsc_location[@id='", kMark,
        "'][@rsc='jetty-clone']/rule[@score='-INFINITY'][@boolean-op='and'][count(*)=", releases.size(), "]");
    for (const std::string& release : releases) {
      absl::StrAppend(&xpath, "[expression[@attribute='", kMark, "'][@operation='ne'][@value='", release, "']]");
    }
    return cluster_.Has(xpath);
  }
  int CallsOf(const std::string& beginning) const {
    return static_cast<int>(std::count_if(cluster_.calls.begin(), cluster_.calls.end(),
                                          [&](const std::string& call) { return call.rfind(beginning, 0) == 0; }));
  }
};

TEST_F(MarkReleasesTest, NodesAreMarkedBeforeTheRuleIsThere) {
  cluster_.started_on = {"node-01", "node-02"};
  cluster_.BeforeNext("cibadmin --create", [this] {
    EXPECT_TRUE(HasRelease("node-01", kOne));
    EXPECT_TRUE(HasRelease("node-02", kOne));
  });
  EXPECT_THAT(Execute(Admit()), IsDone());
  EXPECT_TRUE(Allows({kTwo, kOne})) << cluster_.Cib();
  EXPECT_FALSE(cluster_.Has(absl::StrCat("//node[@uname='node-03']//nvpair[@name='", kMark, "']")));
}

TEST_F(MarkReleasesTest, AgainItChangesNothing) {
  ASSERT_THAT(Execute(Admit()), IsDone());
  cluster_.calls.clear();
  EXPECT_THAT(Execute(Admit()), IsDone());
  EXPECT_THAT(cluster_.calls, Not(Contains(StartsWith("crm_attribute"))));
  EXPECT_THAT(cluster_.calls, Not(Contains(StartsWith("cibadmin --replace"))));
}

TEST_F(MarkReleasesTest, TheRuleIsReplacedAtOnce) {
  ASSERT_THAT(Execute(Admit()), IsDone());
  ASSERT_THAT(Execute(Mark({{"node-01", kTwo}}, {})), IsDone());
  EXPECT_TRUE(Allows({kTwo, kOne}));
  ASSERT_THAT(Execute(Mark({{"node-02", kTwo}}, {})), IsDone());
  cluster_.started_on = {"node-01", "node-02"};
  cluster_.calls.clear();
  EXPECT_THAT(Execute(Mark({}, {kTwo})), IsDone());
  EXPECT_TRUE(Allows({kTwo})) << cluster_.Cib();
  EXPECT_EQ(CallsOf("cibadmin --replace"), 1);
  EXPECT_EQ(CallsOf("cibadmin --delete"), 0);
}

TEST_F(MarkReleasesTest, WhoServesIsAllowedToAllTheTime) {
  ASSERT_THAT(Execute(Mark({{"node-01", kOne}, {"node-02", kOne}, {"node-03", kOne}}, {kOne})), IsDone());
  cluster_.started_on = {"node-01"};
  // Somebody has deployed another one by hand, and it is found out now.
  cluster_.BeforeNext("crm_attribute", [this] { EXPECT_TRUE(Allows({kTwo, kThree, kOne})) << cluster_.Cib(); });
  EXPECT_THAT(Execute(Mark({{"node-01", kThree}}, {kTwo, kThree})), IsDone());
  EXPECT_TRUE(Allows({kTwo, kThree}));
}

TEST_F(MarkReleasesTest, NoInstanceIsStoppedByIt) {
  cluster_.started_on = {"node-03"};
  EXPECT_THAT(Execute(Admit()), IsRefused("an instance of jetty-clone runs on node-03"));
  EXPECT_FALSE(cluster_.Has("//rsc_location"));
  cluster_.started_on = {"node-02"};
  EXPECT_THAT(Execute(Mark({{"node-01", kOne}}, {kOne})), IsRefused("runs on node-02"))
      << "a node that nobody has marked has no release";
}

TEST_F(MarkReleasesTest, UnknownIsNotNobody) {
  cluster_.BeforeNext("corosync-quorumtool",
                      [this] { cluster_.Next("crm_mon", FakeCluster::Exit(1, "", "crm_mon: no answer\n")); });
  EXPECT_THAT(Execute(Admit()), IsRefused("cannot find out where instances run: crm_mon: "));
  EXPECT_FALSE(cluster_.Has("//rsc_location"));
}

TEST_F(MarkReleasesTest, RefusedWithoutQuorum) {
  cluster_.quorumtool_exit = 2;
  EXPECT_THAT(Execute(Admit()), IsRefused("partition has no quorum"));
  EXPECT_FALSE(HasRelease("node-01", kOne));
}

TEST_F(MarkReleasesTest, RefusedWithoutTheLock) {
  v1::Action other = Admit();
  other.set_operation_id("op-2");
  EXPECT_THAT(Execute(other), IsRefused("another operation is running"));
  RemoveLock();
  EXPECT_THAT(Execute(Admit()), IsRefused("the operation's lock is not in the CIB"));
  EXPECT_FALSE(HasRelease("node-01", kOne));
}

TEST_F(MarkReleasesTest, WhatWasWidenedIsNarrowedAgainAlsoWithoutTheLock) {
  ASSERT_THAT(Execute(Admit()), IsDone());
  v1::Action others = Mark({}, {kOne});
  others.set_operation_id("op-2");
  EXPECT_THAT(Execute(others), IsRefused("another operation is running"));
  RemoveLock();
  EXPECT_THAT(Execute(Mark({}, {kOne, kThree})), IsRefused("the operation's lock is not in the CIB"));
  EXPECT_THAT(Execute(Mark({}, {kOne})), IsDone());
  EXPECT_TRUE(Allows({kOne}));
}

TEST_F(MarkReleasesTest, RefusedForWhatTheClusterDoesNotHave) {
  EXPECT_THAT(Execute(Mark({{"node-09", kOne}}, {kOne})), IsRefused("the cluster has no node node-09"));
  v1::Action other = Admit();
  other.mutable_mark_releases()->set_clone("tomcat-clone");
  EXPECT_THAT(Execute(other), IsRefused("the cluster has no resource tomcat-clone"));
}

TEST_F(MarkReleasesTest, WhatHadNoEffectIsTold) {
  cluster_.Next("crm_attribute", FakeCluster::Exit(107, "", "crm_attribute: Transport endpoint is not connected\n"));
  EXPECT_THAT(Execute(Admit()), testing::Not(IsDone()));
  EXPECT_FALSE(cluster_.Has("//rsc_location")) << "no rule over nodes that are not marked";
}

TEST_F(MarkReleasesTest, WhatSomebodyWroteBackOverItIsWrittenOnceMore) {
  cluster_.Next("cibadmin --create", FakeCluster::Exit(0));
  EXPECT_THAT(Execute(Admit()), IsDone());
  EXPECT_TRUE(Allows({kTwo, kOne})) << cluster_.Cib();
  cluster_.Next("cibadmin --replace", FakeCluster::Exit(0));
  cluster_.Next("cibadmin --replace", FakeCluster::Exit(0));
  const v1::ActionResult result = Execute(Mark({}, {kThree, kOne}));
  EXPECT_THAT(result, testing::Not(IsDone()));
  EXPECT_THAT(result.message(), testing::HasSubstr("a pcs command wrote back an older copy"));
}

TEST_F(MarkReleasesTest, ADoneOneWhoseToolFailedIsDone) {
  cluster_.Next("cibadmin --create", FakeCluster::Hang(), /*after_effect=*/true);
  EXPECT_THAT(Execute(Admit()), IsDone());
}

TEST_F(MarkReleasesTest, ARuleThatSomebodyRewroteIsWrittenAnew) {
  cluster_.Append("//constraints", absl::StrCat("<rsc_location id=\"", kMark,
                                                "\" rsc=\"other\"><rule id=\"x\" score=\"100\"/></rsc_location>"));
  EXPECT_THAT(Execute(Admit()), IsDone());
  EXPECT_TRUE(Allows({kTwo, kOne})) << cluster_.Cib();
}

TEST_F(MarkReleasesTest, TheRuleIsNoLeaseOfOurs) {
  ASSERT_THAT(Execute(Admit()), IsDone());
  v1::Action remove = RemoveLease("jettyfleet-release-jetty");
  EXPECT_THAT(Execute(remove), IsRefused("field lease_id"));
}

}  // namespace
}  // namespace jettyfleet
