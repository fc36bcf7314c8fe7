// What a node answers about its release after an interrupted switch has to be true when its unit starts.
#include <filesystem>
#include <string>

#include "tests/agent/archive/node_fixture.h"

namespace jettyfleet {
namespace {

absl::Status SkipReload() { return absl::OkStatus(); }

// The release has two files. The switch from "old" to "new" was interrupted before it had changed either of them.
class InterruptedSwitchTest : public testing::Test, public TestNode {
 protected:
  InterruptedSwitchTest() {
    kind_ = v1::RELEASE_KIND_FILE;
    for (const std::string& target : {second_, first_}) {
      target_ = target;
      Write(target, old_);
      EXPECT_THAT(Stage(new_), Succeeds());
    }
    EXPECT_TRUE(PendingSwitch(places_, "app", SkipReload).Arm(BothTo(new_)).ok());
  }

  v1::SwitchArchive BothTo(const std::string& content) const {
    v1::SwitchArchive act;
    act.set_unit("app");
    act.set_target(first_);
    act.set_kind(kind_);
    act.set_sha256(Sha256Of(content));
    v1::SwitchedPart* const part = act.add_also();
    part->set_target(second_);
    part->set_kind(kind_);
    part->set_sha256(Sha256Of(content));
    *act.mutable_before() = ToProto(absl::Now() + absl::Minutes(1));
    return act;
  }
  v1::ActionResult Send(const v1::SwitchArchive& act) const {
    return SwitchArchive(
        act, [this](const std::string&) { return unit_state_; }, SystemClock(), SystemWrite(), places_, SkipReload);
  }
  // The coordinator asks what is in place with a switch whose deadline has passed.
  v1::ActionResult Query() const {
    v1::SwitchArchive act = BothTo(new_);
    *act.mutable_before() = ToProto(absl::UnixEpoch());
    return Send(act);
  }
  void LoseNewFileOf(const std::string& target) const {
    const auto part = OpenPart({target, kind_, Sha256Of(new_)}, places_, SystemWrite(), /*create=*/false);
    ASSERT_TRUE(part.ok() && (*part)->Lock().ok() && (*part)->Remove(Sha256Of(new_)).ok());
  }
  std::string Files() const {
    const auto version = [this](const std::string& target) { return ReadBytes(target) == new_ ? "new" : "old"; };
    return absl::StrCat(version(first_), " ", version(second_));
  }
  std::string FilesAtNextStart() const { return Settle(places_, SkipReload).ok() ? Files() : "no start"; }

  const std::string first_ = At("srv/a.jar");
  const std::string second_ = At("srv/b.jar");
  const std::string old_ = Pack("a.zip", {{"version", "old"}});
  const std::string new_ = Pack("a.zip", {{"version", "new"}});
  absl::StatusOr<std::string> unit_state_ = "inactive";
};

TEST_F(InterruptedSwitchTest, AQueryCompletesItAndConfirmsTheNewRelease) {
  const v1::ActionResult answer = Query();
  EXPECT_THAT(answer, Succeeds());
  EXPECT_EQ(answer.archive().in_place_sha256(), Sha256Of(new_));
  EXPECT_EQ(Files(), "new new");
  EXPECT_EQ(FilesAtNextStart(), "new new");
}

TEST_F(InterruptedSwitchTest, ItIsCancelledIfTheUnitRuns) {
  unit_state_ = "active";
  const v1::ActionResult answer = Query();
  EXPECT_THAT(answer, IsRefusedNaming("too late"));
  EXPECT_EQ(answer.archive().in_place_sha256(), Sha256Of(old_));
  EXPECT_EQ(FilesAtNextStart(), "old old");
}

TEST_F(InterruptedSwitchTest, ARecordWithoutItsDropInChangesNothing) {
  std::filesystem::remove_all(places_.units);
  EXPECT_EQ(Query().archive().in_place_sha256(), Sha256Of(old_));
  EXPECT_EQ(FilesAtNextStart(), "old old");
}

TEST_F(InterruptedSwitchTest, NoReleaseIsNamedIfTheUnitsStateIsUnknown) {
  unit_state_ = absl::UnavailableError("no answer");
  for (const v1::ActionResult& answer : {Query(), Send(BothTo(new_))}) {
    EXPECT_EQ(answer.outcome(), v1::ActionResult::OUTCOME_FAILED);
    EXPECT_EQ(answer.archive().in_place_sha256(), "");
  }
  EXPECT_EQ(Files(), "old old");
  EXPECT_EQ(FilesAtNextStart(), "new new");
}

TEST_F(InterruptedSwitchTest, ARollbackIsNotUndoneAtTheNextStart) {
  EXPECT_THAT(Send(BothTo(old_)), Succeeds());
  EXPECT_EQ(FilesAtNextStart(), "old old");
}

TEST_F(InterruptedSwitchTest, ASwitchOfOneOfItsFilesIsNotUndoneAtTheNextStart) {
  EXPECT_THAT(Switch(Sha256Of(old_)), Succeeds());
  EXPECT_EQ(FilesAtNextStart(), "old new");
}

TEST_F(InterruptedSwitchTest, OnlyASwitchOfAllItsFilesReplacesOneThatCannotBeCompleted) {
  LoseNewFileOf(second_);
  for (const v1::ActionResult& answer : {Query(), Send(BothTo(new_)), Switch(Sha256Of(old_))}) {
    EXPECT_EQ(answer.outcome(), v1::ActionResult::OUTCOME_FAILED);
    EXPECT_EQ(answer.archive().in_place_sha256(), "");
  }
  EXPECT_EQ(FilesAtNextStart(), "no start");
  EXPECT_THAT(Send(BothTo(old_)), Succeeds());
  EXPECT_EQ(FilesAtNextStart(), "old old");
}

TEST_F(InterruptedSwitchTest, OneThatCouldChangeNothingIsReplacedByARollback) {
  LoseNewFileOf(first_);
  EXPECT_THAT(Send(BothTo(old_)), Succeeds());
  EXPECT_EQ(FilesAtNextStart(), "old old");
}

TEST_F(InterruptedSwitchTest, AReplacementThatCannotBeArmedLeavesItArmed) {
  const auto fails = [] { return absl::UnavailableError("no systemd"); };
  EXPECT_FALSE(PendingSwitch(places_, "app", fails).Arm(BothTo(new_)).ok());
  EXPECT_EQ(FilesAtNextStart(), "new new");
}

TEST_F(InterruptedSwitchTest, StagingNamesItsReleaseAndChangesNoFile) {
  v1::StageArchive comparison = StagingOf(old_);
  comparison.set_only_compare(true);
  EXPECT_EQ(TestNode::Run(comparison).archive().in_place_sha256(), Sha256Of(new_));
  EXPECT_EQ(Stage(new_).archive().in_place_sha256(), Sha256Of(new_));
  EXPECT_EQ(Files(), "old old");
}

TEST_F(InterruptedSwitchTest, ItsReleaseIsNotDropped) {
  v1::DropStaged drop;
  drop.set_target(first_);
  drop.set_kind(kind_);
  drop.set_sha256(Sha256Of(new_));
  EXPECT_THAT(DropStaged(drop, places_), IsRefusedNaming("interrupted"));
  EXPECT_EQ(FilesAtNextStart(), "new new");
}

TEST_F(InterruptedSwitchTest, CompletingItRemovesTheCompiledPages) {
  if (!kIsRealRoot) GTEST_SKIP() << "the pages are removed with the rights of the unit's user";
  SetJettyBase(At("srv/base"));
  const std::string pages = At("srv/base/work/jetty-0_0_0_0-8080-shop_war-_shop-any-/jsp");
  Write(pages + "/index_jsp.class", "old");
  target_ = At("srv/base/webapps/shop.war");
  Write(target_, old_);
  ASSERT_THAT(Stage(new_), Succeeds());
  v1::SwitchArchive act = BothTo(new_);
  act.set_target(target_);
  ASSERT_TRUE(PendingSwitch(places_, "app", SkipReload).Arm(act).ok());
  ASSERT_TRUE(Settle(places_, SkipReload).ok());
  EXPECT_FALSE(std::filesystem::exists(pages));
}

}  // namespace
}  // namespace jettyfleet
