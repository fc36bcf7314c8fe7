// Runs seeded sequences of rollouts, rollbacks, kills and full disks, while the site writes, links and mounts into its
// trees, and writes into its configuration. Nothing that the site wrote may be lost, staging may change nothing outside
// its own directories, and what is deployed has to be the release that it is known as.
// --gtest_random_seed=N runs other sequences.
#include <sys/ptrace.h>
#include <sys/wait.h>

#include <functional>
#include <random>
#include <set>

#include "common/configuration/configuration_set.h"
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

// Maps each path below the `tops` to its owner, mode, and content or link.
using Snapshot = std::map<std::string, std::string>;

Snapshot SnapshotOf(const std::vector<std::string>& tops, const std::function<bool(const std::string&)>& is_skipped) {
  Snapshot snapshot;
  for (const std::string& top : tops) {
    for (fs::recursive_directory_iterator entry(top), end; entry != end; ++entry) {
      const std::string path = entry->path();
      struct stat about = {};
      if (is_skipped(path) || lstat(path.c_str(), &about) < 0) {
        entry.disable_recursion_pending();
        continue;
      }
      snapshot[path] = absl::StrCat(about.st_uid, " ", about.st_mode, " ",
                                    S_ISLNK(about.st_mode)   ? fs::read_symlink(path).string()
                                    : S_ISREG(about.st_mode) ? ReadBytes(path)
                                                             : "");
    }
  }
  return snapshot;
}

std::string AllContentOf(const std::vector<std::string>& tops) {
  std::string all;
  for (const auto& [path, content] : SnapshotOf(tops, [](const std::string&) { return false; })) all += content;
  return all;
}

class Scenario : public TestNode {
 public:
  explicit Scenario(int seed) : random_(seed) {
    keep_ = Pick(3);
    served_.insert(Deployed());
    Deploy(Release(0));
  }

  void Step() {
    const std::pair<const char*, void (Scenario::*)()> steps[] = {
        {"roll out", &Scenario::RollOut},
        {"roll out", &Scenario::RollOut},
        {"roll out", &Scenario::RollOut},
        {"stage", &Scenario::OnlyStage},
        {"switch", &Scenario::OnlySwitch},
        {"roll back", &Scenario::GoBack},
        {"drop", &Scenario::Drop},
        {"kill", &Scenario::Kill},
        {"kill", &Scenario::Kill},
        {"write", &Scenario::WriteData},
        {"edit", &Scenario::EditSettings},
        {"link", &Scenario::Link},
        {"mount", &Scenario::Mount},
        {"damage", &Scenario::DamageOldTree},
        {"disk", &Scenario::FillOrFreeDisk},
        {"go far back", &Scenario::GoBackToAny},
        {"go far back", &Scenario::GoBackToAny},
        {"link into tree", &Scenario::LeaveDataInTree},
    };
    const auto& [name, step] = steps[Pick(std::size(steps))];
    absl::StrAppend(&history_, name, ", ");
    SCOPED_TRACE(history_);
    const std::string uploads = LinkText(target_ + "/uploads");
    const std::string tree = Deployed();
    served_.insert(tree);
    AwaitNextTick();
    (this->*step)();
    ExpectAllWritingsExist();
    if (!linked_data_.empty()) {
      EXPECT_EQ(ReadBytes(target_ + "/store/orders.db"), linked_data_);
    }
    ExpectDeployedTreeIsARelease();
    std::erase_if(served_, [](const std::string& path) { return !fs::exists(path); });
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
    earlier_.push_back(previous_);
    can_go_back_ = true;
  }

  // The only directories that staging owns are the one in which it unpacks, and the trees that have never served.
  void ExpectToChangeNothing(const std::function<void()>& staging) {
    const auto is_stagings_own = [this](const fs::path& path) {
      return path.parent_path() == At("opt") && path != target_ && !served_.contains(path);
    };
    Snapshot before = SnapshotOf({At("opt"), At("srv")}, is_stagings_own);
    staging();
    const Snapshot after = SnapshotOf({At("opt"), At("srv")}, is_stagings_own);
    // To make room, staging may remove the files that it once unpacked into old trees, but it may change none.
    std::erase_if(before, [&](const auto& entry) {
      const bool is_in_old_tree = entry.first.starts_with(At("opt/app-")) && !entry.first.starts_with(Deployed() + "/");
      return is_disk_full_ && is_in_old_tree && !after.contains(entry.first);
    });
    EXPECT_THAT(after, testing::ContainerEq(before));
  }
  v1::ActionResult StageUnderWatch(const v1::StageArchive& act) {
    v1::ActionResult result;
    ExpectToChangeNothing([&] { result = TestNode::Run(act); });
    return result;
  }
  v1::ActionResult RollBackUnderWatch(const std::string& sha256) {
    const v1::ActionResult staged = StageUnderWatch(StagingOfKept(sha256));
    return staged.outcome() == v1::ActionResult::OUTCOME_DONE ? Switch(sha256) : staged;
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
    return StageUnderWatch(StagingOf(Release(version)));
  }
  void OnlyStage() { StageVersion(Pick(kVersions)); }
  void OnlySwitch() { SwitchTo(Pick(kVersions)); }
  void GoBack() {
    if (previous_.first.empty()) return;
    const v1::ActionResult result = RollBackUnderWatch(previous_.first);
    if (can_go_back_) {
      EXPECT_THAT(result, Succeeds());
    }
    if (result.outcome() == v1::ActionResult::OUTCOME_DONE) {
      EXPECT_EQ(DeployedVersion(), previous_.second);
    }
    previous_ = {};
  }
  void GoBackToAny() {
    if (earlier_.empty()) return;
    const auto [sha256, version] = earlier_[Pick(earlier_.size())];
    const v1::ActionResult result = RollBackUnderWatch(sha256);
    // The coordinator has every archive, but a tree that is known by its path may be gone.
    if (!is_disk_full_ && store_.contains(sha256)) {
      EXPECT_THAT(result, Succeeds());
    }
    if (result.outcome() == v1::ActionResult::OUTCOME_DONE) {
      EXPECT_EQ(DeployedVersion(), version);
    }
    previous_ = {};
  }
  // The site leaves its data in the deployed tree, and describes a link to it, which may lead through another link.
  void LeaveDataInTree() {
    if (!linked_data_.empty() || is_disk_full_) return;
    std::string destination = Deployed() + "/store";
    Append(destination + "/orders.db");
    linked_data_ = writings_.back();
    if (Pick(2) == 0) {
      fs::create_symlink(destination, At("srv/store"));
      destination = At("srv/store");
    }
    v1::SharedLink* const link = stage_.mutable_tree_rules()->add_links();
    link->set_path(target_ + "/store");
    link->set_destination(destination);
    *switch_.mutable_tree_rules() = stage_.tree_rules();
  }
  void Drop() {
    v1::DropStaged act;
    act.set_target(target_);
    act.set_kind(kind_);
    act.set_sha256(Sha256Of(Release(Pick(kVersions))));
    can_go_back_ &= act.sha256() != previous_.first;
    ExpectToChangeNothing([&] { DropStaged(act, places_); });
  }
  void Kill() {
    const std::string release = Release(Pick(kVersions));
    const v1::StageArchive act = StagingOf(release);
    const bool is_in_switch = Pick(2) == 0;
    if (is_in_switch) {
      StageUnderWatch(act);
      RunAndKill(Pick(900), [&] { Switch(act.sha256()); });
    } else {
      ExpectToChangeNothing([&] { RunAndKill(Pick(2500), [&] { TestNode::Run(act); }); });
    }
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
    const std::string all = AllContentOf({At("opt"), At("srv")});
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
  std::vector<std::pair<std::string, int>> earlier_;
  // These are the paths of the trees that have been deployed.
  std::set<std::string> served_;
  // This is the content of the file that every tree has to reach, once the site has linked to it.
  std::string linked_data_;
  bool can_go_back_ = false;
  bool is_disk_full_ = false;
  int volumes_ = 0;
};

class ConfigurationScenario : public TestNode {
 public:
  explicit ConfigurationScenario(int seed) : random_(seed) {
    target_ = At("srv/base");
    kind_ = v1::RELEASE_KIND_CONFIGURATION;
    keep_ = Pick(3);
    places_.configuration_below = {target_};
    for (const std::string& directory : {target_, At("state")}) fs::create_directories(directory);
    for (int files = Pick(4); files > 0; --files) WriteOwnFile();
    for (int version = 0; version < kVersions; ++version) {
      Files& files = versions_.emplace_back(Files{{"version.ini", absl::StrCat(version)}});
      // A version that was exported from this node has some of the node's own files.
      for (const char* const path : kPaths) {
        if (Pick(3) == 0) files[path] = Pick(2) == 0 && own_.contains(path) ? own_[path] : absl::StrCat("v", version);
      }
    }
  }

  void Step() {
    using Self = ConfigurationScenario;
    const std::pair<const char*, void (Self::*)()> steps[] = {
        {"roll out", &Self::RollOut},   {"roll out", &Self::RollOut}, {"roll out", &Self::RollOut},
        {"stage", &Self::OnlyStage},    {"go back", &Self::GoBack},   {"go back", &Self::GoBack},
        {"write", &Self::WriteOwnFile}, {"kill", &Self::Kill},        {"delete", &Self::DeleteFile},
    };
    const auto& [name, step] = steps[Pick(std::size(steps))];
    absl::StrAppend(&history_, name, ", ");
    SCOPED_TRACE(history_);
    AwaitNextTick();
    (this->*step)();
    const std::string all = AllContentOf({At("srv"), At("state")});
    for (const std::string& writing : writings_)
      ASSERT_NE(all.find(writing), std::string::npos) << writing << " is gone";
  }

 private:
  using Files = std::map<std::string, std::string>;
  static constexpr const char* kPaths[] = {"etc/keystore", "etc/realm", "start.d/site.ini", "start.ini"};

  int Pick(int count) { return static_cast<int>(random_() % count); }

  std::string ArchiveOf(int version) const {
    v1::ConfigurationSet set;
    for (const auto& [path, content] : versions_[version]) {
      v1::ConfigurationFile* const file = set.add_files();
      file->set_path(path);
      file->set_content(content);
    }
    return SerializeConfiguration(set);
  }

  v1::ActionResult StageUnderWatch(const v1::StageArchive& act) {
    const auto nothing = [](const std::string&) { return false; };
    const Snapshot before = SnapshotOf({target_}, nothing);
    const v1::ActionResult result = TestNode::Run(act);
    EXPECT_THAT(SnapshotOf({target_}, nothing), testing::ContainerEq(before));
    return result;
  }

  // Wherever the version has no file, the node has the latest one that the site wrote, and none of another version.
  void ExpectInPlace(int version) const {
    for (const auto& [path, content] : versions_[version]) EXPECT_EQ(ReadBytes(target_ + "/" + path), content) << path;
    for (const char* const path : kPaths) {
      if (versions_[version].contains(path)) continue;
      const std::string content = ReadBytes(target_ + "/" + path);
      EXPECT_FALSE(content.starts_with("v")) << path << " was left";
      if (own_.contains(path)) {
        EXPECT_EQ(content, own_.at(path)) << path;
      }
    }
  }

  void RollOut() {
    const int version = Pick(kVersions);
    ASSERT_THAT(StageUnderWatch(StagingOf(ArchiveOf(version))), Succeeds());
    const v1::ActionResult switched = Switch(Sha256Of(ArchiveOf(version)));
    ASSERT_THAT(switched, Succeeds());
    ExpectInPlace(version);
    if (!switched.archive().previous_sha256().empty()) earlier_.push_back(switched.archive().previous_sha256());
  }
  void OnlyStage() { StageUnderWatch(StagingOf(ArchiveOf(Pick(kVersions)))); }
  void GoBack() {
    if (earlier_.empty()) return;
    v1::StageArchive act;
    act.set_target(target_);
    act.set_kind(kind_);
    act.set_sha256(Pick(2) == 0 ? earlier_.back() : earlier_[Pick(earlier_.size())]);
    const v1::ActionResult staged = StageUnderWatch(act);
    // A snapshot of the node's files may have been pruned.
    if (staged.outcome() != v1::ActionResult::OUTCOME_DONE && !store_.contains(act.sha256())) return;
    ASSERT_THAT(Switch(act.sha256()), Succeeds());
    for (int version = 0; version < kVersions; ++version) {
      if (Sha256Of(ArchiveOf(version)) == act.sha256()) ExpectInPlace(version);
    }
  }
  void Kill() {
    const v1::StageArchive act = StagingOf(ArchiveOf(Pick(kVersions)));
    ASSERT_THAT(StageUnderWatch(act), Succeeds());
    RunAndKill(Pick(4000), [&] { Switch(act.sha256()); });
    // Either Jetty starts, which completes the switch, or the coordinator sends another one first.
    if (Pick(2) == 0) RollOut();
    ASSERT_TRUE(Settle(places_, [] { return absl::OkStatus(); }).ok());
  }
  // The site itself destroys what it overwrites or deletes.
  std::string ClearAnyPath() {
    const std::string path = kPaths[Pick(std::size(kPaths))];
    writings_.erase(ReadBytes(target_ + "/" + path));
    fs::remove(target_ + "/" + path);
    own_.erase(path);
    return path;
  }
  void DeleteFile() { ClearAnyPath(); }
  void WriteOwnFile() {
    const std::string path = ClearAnyPath();
    own_[path] = absl::StrCat("<writing ", ++writes_, ">");
    writings_.insert(own_[path]);
    Write(target_ + "/" + path, own_[path]);
  }

  std::mt19937 random_;
  std::string history_;
  std::vector<Files> versions_;
  std::vector<std::string> earlier_;
  // These are the site's latest file for each path, and all that it wrote and has not destroyed itself.
  Files own_;
  std::set<std::string> writings_;
  int writes_ = 0;
};

TEST(TreePropertyTest, NoFileOfTheSiteIsLostToAConfiguration) {
  const int first = GTEST_FLAG_GET(random_seed) * kSeeds + 1;
  for (int seed = first; seed < first + kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    ConfigurationScenario scenario(seed);
    for (int step = 0; step < kStepsPerSeed && !HasFailure(); ++step) scenario.Step();
  }
}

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
