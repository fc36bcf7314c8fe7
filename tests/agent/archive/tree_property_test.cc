// Runs seeded sequences of rollouts, rollbacks, kills and full disks, while the site writes, links and mounts into its
// trees. Nothing that the site wrote may be deleted, and the deployed tree has to be the release that it is known as.
// --gtest_random_seed=N runs other sequences.
#include <sys/ptrace.h>
#include <sys/wait.h>

#include <functional>
#include <random>

#include "tests/agent/archive/node_fixture.h"

namespace jettyfleet {
namespace {

namespace fs = std::filesystem;

constexpr int kSeeds = 12;
constexpr int kStepsPerSeed = 40;
constexpr int kVersions = 6;

// Runs `work` in a child, and kills it when it enters or leaves a system call for the `stops`th time.
void RunAndKill(int stops, const std::function<void()>& work) {
  const pid_t child = fork();
  if (child == 0) {
    ptrace(PTRACE_TRACEME, 0, nullptr, nullptr);
    raise(SIGSTOP);
    work();
    _exit(0);
  }
  int status = 0;
  while (waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status)) {
    if (stops-- == 0 || ptrace(PTRACE_SYSCALL, child, nullptr, nullptr) < 0) kill(child, SIGKILL);
  }
}

class Scenario : public TestNode {
 public:
  explicit Scenario(int seed) : random_(seed) {
    keep_ = Pick(3);
    Deploy(Release(0));
  }

  void Step() {
    const std::pair<const char*, void (Scenario::*)()> steps[] = {
        {"roll out", &Scenario::RollOut},    {"roll out", &Scenario::RollOut},
        {"roll out", &Scenario::RollOut},    {"stage", &Scenario::OnlyStage},
        {"switch", &Scenario::OnlySwitch},   {"roll back", &Scenario::GoBack},
        {"drop", &Scenario::Drop},           {"kill", &Scenario::Kill},
        {"kill", &Scenario::Kill},           {"write", &Scenario::WriteData},
        {"edit", &Scenario::EditSettings},   {"link", &Scenario::Link},
        {"mount", &Scenario::Mount},         {"damage", &Scenario::DamageOldTree},
        {"disk", &Scenario::FillOrFreeDisk},
    };
    const auto& [name, step] = steps[Pick(std::size(steps))];
    absl::StrAppend(&history_, name, ", ");
    SCOPED_TRACE(history_);
    const std::string uploads = LinkText(target_ + "/uploads");
    const std::string tree = Deployed();
    AwaitNextTick();
    (this->*step)();
    ExpectAllWritingsExist();
    ExpectDeployedTreeIsARelease();
    if (Deployed() != tree && !uploads.empty() && !is_disk_full_) {
      EXPECT_EQ(LinkText(target_ + "/uploads"), uploads);
    }
  }

 private:
  int Pick(int count) { return static_cast<int>(random_() % count); }

  static std::vector<Packed> FilesOf(int version) {
    const std::string number = absl::StrCat(version);
    return {{"lib/app.jar", number}, {"lib/only-" + number + ".jar", "code"}, {"bin/run", "run " + number, 0755}};
  }
  static std::string Release(int version) {
    std::vector<Packed> members = FilesOf(version);
    members.insert(members.end(), {{"conf/app.ini", "default"}, {"uploads/README", "x"}, {"documents/", "", 0755}});
    return Pack("a.tar", members);
  }
  static std::string LinkText(const std::string& path) {
    std::error_code no_link;
    return fs::read_symlink(path, no_link);
  }
  int DeployedVersion() const { return std::atoi(ReadBytes(target_ + "/lib/app.jar").c_str()); }

  std::string AnyTree() {
    std::vector<std::string> trees = InOpt();
    std::erase_if(trees,
                  [](const std::string& path) { return !fs::path(path).filename().string().starts_with("app-"); });
    std::sort(trees.begin(), trees.end());
    return Pick(2) == 0 ? Deployed() : trees[Pick(trees.size())];
  }

  void Append(const std::string& path) {
    const std::string writing = absl::StrCat("<writing ", writings_.size(), ">");
    std::error_code error;
    fs::create_directories(fs::path(path).parent_path(), error);
    std::ofstream file(path, std::ios::app);
    if (file << writing << std::flush) writings_.push_back(writing);
  }

  void SwitchTo(int version) {
    const int before = DeployedVersion();
    const v1::ActionResult result = Switch(Sha256Of(Release(version)));
    if (result.outcome() != v1::ActionResult::OUTCOME_DONE) return;
    EXPECT_EQ(DeployedVersion(), version);
    if (result.archive().previous_sha256().empty()) return;
    previous_ = {result.archive().previous_sha256(), before};
    can_go_back_ = true;
  }

  void RollOut() {
    const int version = Pick(kVersions);
    const v1::ActionResult staged = StageVersion(version);
    if (!is_disk_full_) {
      ASSERT_THAT(staged, Succeeds());
    }
    if (staged.outcome() != v1::ActionResult::OUTCOME_DONE) return;
    SwitchTo(version);
    EXPECT_EQ(DeployedVersion(), version);
  }
  v1::ActionResult StageVersion(int version) {
    // The previous tree may be removed if none is to be kept, and is replaced if its release is staged again.
    can_go_back_ &= keep_ > 0 && version != previous_.second;
    return Stage(Release(version));
  }
  void OnlyStage() { StageVersion(Pick(kVersions)); }
  void OnlySwitch() { SwitchTo(Pick(kVersions)); }
  void GoBack() {
    if (previous_.first.empty()) return;
    const v1::ActionResult result = RollBack(previous_.first);
    if (can_go_back_) {
      EXPECT_THAT(result, Succeeds());
    }
    if (result.outcome() == v1::ActionResult::OUTCOME_DONE) {
      EXPECT_EQ(DeployedVersion(), previous_.second);
    }
    previous_ = {};
  }
  void Drop() {
    v1::DropStaged act;
    act.set_target(target_);
    act.set_kind(kind_);
    act.set_sha256(Sha256Of(Release(Pick(kVersions))));
    can_go_back_ &= act.sha256() != previous_.first;
    DropStaged(act, places_);
  }
  void Kill() {
    const std::string release = Release(Pick(kVersions));
    const v1::StageArchive act = StagingOf(release);
    const bool is_in_switch = Pick(2) == 0;
    if (is_in_switch) TestNode::Run(act);
    RunAndKill(Pick(is_in_switch ? 900 : 2500), [&] { is_in_switch ? Switch(act.sha256()) : TestNode::Run(act); });
    can_go_back_ = false;
  }
  void WriteData() {
    const char* const paths[] = {"/data/orders.db", "/logs/app.log", "/tmp/upload", "/uploads/1.pdf",
                                 "/documents/2.pdf"};
    const std::string tree = AnyTree();
    Append(tree + paths[Pick(std::size(paths))]);
  }
  void EditSettings() {
    const std::string tree = AnyTree();
    can_go_back_ &= tree == Deployed();
    Append(tree + "/conf/app.ini");
  }
  void Link() {
    if (is_disk_full_) return;
    const std::string volume = At(absl::StrCat("srv/volume-", ++volumes_));
    if (fs::is_symlink(target_ + "/uploads")) {
      fs::remove(target_ + "/uploads");
      fs::create_directory(volume);
    } else {
      fs::rename(target_ + "/uploads", volume);
    }
    fs::create_symlink(volume, target_ + "/uploads");
  }
  void Mount() {
    const std::string volume = At(absl::StrCat("srv/volume-", ++volumes_));
    // A mount would hide what has been written there.
    if (!fs::is_empty(target_ + "/documents")) return;
    Append(volume + "/contract.pdf");
    Bind(volume, target_ + "/documents");
  }
  void DamageOldTree() {
    const std::string tree = AnyTree();
    if (tree == Deployed()) return;
    fs::remove(tree + (Pick(2) == 0 ? "/lib/app.jar" : "/bin/run"));
    can_go_back_ = false;
  }
  void FillOrFreeDisk() {
    is_disk_full_ = !is_disk_full_;
    if (is_disk_full_) return FillDisk(At("filler"));
    fs::remove(At("filler"));
  }

  void ExpectAllWritingsExist() const {
    std::string all;
    for (const char* const top : {"opt", "srv"}) {
      for (const auto& entry : fs::recursive_directory_iterator(At(top))) {
        if (!entry.is_symlink() && entry.is_regular_file()) all += ReadBytes(entry.path());
      }
    }
    for (const std::string& writing : writings_) {
      ASSERT_NE(all.find(writing), std::string::npos) << writing << " is gone";
    }
  }

  void ExpectDeployedTreeIsARelease() const {
    for (const Packed& file : FilesOf(DeployedVersion())) ASSERT_EQ(ReadBytes(target_ + "/" + file.path), file.content);
  }

  std::mt19937 random_;
  std::string history_;
  std::vector<std::string> writings_;
  // This is the digest and the version that the last switch replaced.
  std::pair<std::string, int> previous_;
  bool can_go_back_ = false;
  bool is_disk_full_ = false;
  int volumes_ = 0;
};

TEST(TreePropertyTest, NoDataIsDeletedAndTheDeployedTreeIsItsRelease) {
  if (!HasOwnMounts()) GTEST_SKIP() << "no mount namespace";
  const int first = GTEST_FLAG_GET(random_seed) * kSeeds + 1;
  for (int seed = first; seed < first + kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    Scenario scenario(seed);
    for (int step = 0; step < kStepsPerSeed && !HasFailure(); ++step) scenario.Step();
  }
}

}  // namespace
}  // namespace jettyfleet
