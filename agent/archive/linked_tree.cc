#include "agent/archive/linked_tree.h"

#include <fcntl.h>

#include <cerrno>
#include <filesystem>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "agent/act/outcome.h"
#include "agent/archive/linked_release.h"
#include "agent/archive/links_into_trees.h"
#include "agent/archive/release_users.h"
#include "agent/archive/retired_trees.h"
#include "agent/archive/tree/site_files.h"
#include "agent/archive/tree/site_links.h"
#include "agent/archive/tree/tree_damage.h"
#include "agent/archive/tree/tree_permissions.h"
#include "agent/archive/tree/tree_record.h"
#include "agent/archive/tree/tree_survey.h"
#include "agent/archive/webapps_links.h"
#include "agent/guarded/credentials.h"
#include "agent/inspect/digest/tree_digest.h"
#include "common/archive/release_kind.h"
#include "common/sha256.h"

namespace jettyfleet {
namespace {

constexpr int64_t kEver = std::numeric_limits<int64_t>::min();

// Holds a tree with the record that it was compared with.
struct RecordedTree {
  explicit RecordedTree(std::optional<TreeRecord> its_record) : record(std::move(its_record)) {}

  absl::Status Survey(int top, const SurveyLimits& limits) {
    absl::StatusOr<SurveyedTree> surveyed = SurveyTree(top, record, limits);
    if (!surveyed.ok()) return surveyed.status();
    tree = *std::move(surveyed);
    return absl::OkStatus();
  }
  absl::Status SurveyAgain() { return Survey(tree.top.get(), tree.limits); }

  std::optional<TreeRecord> record;
  SurveyedTree tree;
};

struct UnpackedTree {
  std::unique_ptr<WorkDirectory> work;
  // This is the path of the tree in `work`.
  std::string item;
  UniqueFd top;
  TreeRecord record;
};

// An installation that was copied together with its data has one age. A file that is open for writing is data all the
// same.
void MarkFilesOpenForWriting(SurveyedTree* tree) {
  const std::set<std::string> files = FilesOpenForWriting(tree->real_path);
  if (files.empty()) return;
  for (auto& [directory, entries] : tree->listing.directories) {
    for (TreeEntry& entry : entries) {
      const std::string path = JoinTreePath(tree->real_path, JoinTreePath(directory, entry.name));
      if (files.contains(path)) entry.origin = TreeEntry::Origin::kSite;
    }
  }
}

// A file server may let the application in, but not root.
bool IsKnownToBeMissing(const std::string& path) {
  std::error_code error;
  return !std::filesystem::exists(path, error) && !error;
}

// Returns the site's links in `other` that lead to data at their own path in the tree at `deployed`.
TreeLinks LinksToDataIn(const std::string& deployed, const SurveyedTree& other) {
  TreeLinks links = LinksToSamePath(other.real_path, SiteLinksOf(other), deployed);
  std::erase_if(links, [&](const auto& link) { return IsKnownToBeMissing(JoinTreePath(deployed, link.first)); });
  return links;
}

class LinkedTree final : public LinkedRelease {
 public:
  LinkedTree(const PartRequest& request, const StagerPlaces& places, LinkPlace place)
      : LinkedRelease(request, places, std::move(place)), rules_(SiteRules::For(request.target, request.tree_rules)) {}

  absl::StatusOr<std::string> HashInPlace() override {
    if (!deployed_.ok()) return std::string();
    const std::string real_path = RealPathOf(deployed_.get());
    for (const LinkRecord& record : ReadLinkRecords(kept_)) {
      if (record.real_path == real_path) return record.sha256;
    }
    return Sha256Hex(real_path);
  }

  std::vector<std::string> ReleasesWithoutRecord(const v1::StageArchive& act) override {
    std::vector<std::string> digests;
    for (const LinkRecord& record : ReadLinkRecords(kept_)) {
      const bool is_needed = !act.only_compare() || record.real_path == RealPathOf(deployed_.get());
      if (!is_needed || !HasArchive(record) || !OpenRelease(record.real_path).ok()) continue;
      const std::optional<TreeRecord> content = ReadTreeRecord(TreeRecordPath(kept_, record.real_path), 0);
      if (!content.has_value() || !content->is_unpacked) digests.push_back(record.sha256);
    }
    return digests;
  }

  absl::Status RecordRelease(const std::string& sha256, PartFile& archive) override {
    const std::optional<LinkRecord> link = ReadLinkRecord(kept_, sha256);
    if (!link.has_value()) return absl::OkStatus();
    absl::StatusOr<UnpackedTree> unpacked = Unpack(archive);
    if (!unpacked.ok()) return unpacked.status();
    RecordedTree kept(std::move(unpacked->record));
    if (absl::Status surveyed = kept.Survey(OpenRelease(link->real_path).get(), {}); !surveyed.ok()) return surveyed;
    CopyInodesAndTimes(kept.tree.listing, &*kept.record);
    return WriteTreeRecord(TreeRecordPath(kept_, link->real_path), *kept.record);
  }

  absl::StatusOr<Availability> Verify(const v1::StageArchive& act) override {
    const std::string in_place = *HashInPlace();
    // On a full disk, a rollback leaves this to the switch, which may use the reserve.
    const absl::Status kept = act.only_compare() ? absl::OkStatus() : KeepInPlace(in_place);
    if (!kept.ok() && !IsForKeptRelease(act)) return kept;
    if (IsForKeptRelease(act)) {
      RecoverLinkRecord([](const LinkRecord& record) { return record.sha256 == Sha256Hex(record.real_path.string()); });
    }
    if (absl::Status surveyed = SurveyKept({}); !surveyed.ok()) return surveyed;
    const absl::StatusOr<bool> is_usable = next_.has_value() ? IsKeptTreeUsable(act, in_place) : false;
    if (!is_usable.ok()) return is_usable.status();
    if (*is_usable) return Availability::kReady;
    if (IsForKeptRelease(act)) {
      if (next_link_.has_value() && HasArchive(*next_link_)) return Availability::kDamaged;
      return next_.has_value() ? Availability::kReady : Availability::kMissing;
    }
    if (absl::Status allowed = OpenReleaseDirectory().status(); !allowed.ok()) return allowed;
    if (absl::Status there = CheckLinkDestinations(); !there.ok()) return there;
    return next_link_.has_value() ? Availability::kDamaged : Availability::kMissing;
  }

  absl::Status Install(PartFile& archive) override {
    absl::StatusOr<UnpackedTree> unpacked = Unpack(archive);
    if (!unpacked.ok()) return unpacked.status();
    RecordedTree next(std::move(unpacked->record));
    if (absl::Status surveyed = next.Survey(unpacked->top.get(), {}); !surveyed.ok()) return surveyed;
    next_ = std::move(next);
    unpacked_ = *std::move(unpacked);
    deployed_tree_.reset();
    return absl::OkStatus();
  }

  v1::ActionResult FinishStaging(const v1::StageArchive& act) override {
    if (absl::Status locked = Lock(); !locked.ok()) return Failed(locked);
    if (!next_.has_value()) return NoLongerKept(act);
    absl::Status status;
    if (unpacked_.has_value() || *HashInPlace() != request_.sha256) status = CheckAndAdaptNext(act);
    if (status.ok() && unpacked_.has_value() && !act.only_compare()) status = PublishUnpacked();
    unpacked_.reset();
    v1::ActionResult result = absl::IsFailedPrecondition(status) ? Refused(status) : ResultOf(status);
    result.mutable_archive()->set_in_place_sha256(*HashInPlace());
    return result;
  }

  absl::Status Remove(const std::string& sha256) override {
    const std::optional<LinkRecord> record = ReadLinkRecord(kept_, sha256);
    return record.has_value() ? Retire(*record) : absl::OkStatus();
  }

  std::vector<std::string> FinishRemovals(const RemovalScope& scope) override {
    std::vector<std::string> lines = RemoveRetiredTrees(
        kept_, [&](const LinkRecord& record) { return IsInScope(record, scope); },
        [this](const std::filesystem::path& tree) { return FindUserOfTree(tree); }, scope.deadline);
    // Earlier versions moved an old tree into the work directory, with its mounts.
    if (const absl::StatusOr<UniqueFd> directory = OpenReleaseDirectory(); directory.ok()) {
      const std::string work = JoinTreePath(RealPathOf(directory->get()), WorkDirectory::NameFor(kept_));
      if (!MountPointsBelow(work).empty()) {
        lines.push_back(absl::StrCat(work, " has the mounts of an old tree; to remove it: ", RemovalCommand(work)));
      }
    }
    return lines;
  }

  absl::Status Prepare(const std::string& in_place) override {
    const SurveyLimits& limits = HasNextServed() ? kSurveyOfServedTree : kSurveyDuringSwitch;
    if (absl::Status surveyed = SurveyKept(limits); !surveyed.ok()) return surveyed;
    if (!next_.has_value()) {
      return absl::FailedPreconditionError(
          absl::StrCat(request_.sha256, " has not been fetched to this node, or was removed"));
    }
    absl::Status status = SurveyDeployed(limits);
    if (status.ok()) status = CheckKeptTreeIsUndamaged();
    // Staging has reported what was there then. The application may have written more since, or while it stopped.
    const std::optional<LinkRecord> staged = ReadLinkRecord(kept_, in_place);
    if (status.ok() && staged.has_value()) status = CheckSiteFiles(absl::ToUnixNanos(staged->used_at));
    if (status.ok()) status = AdaptNext();
    if (status.ok()) status = KeepInPlace(in_place);
    return status.ok() ? PrepareLink(*next_link_) : status;
  }

  std::vector<std::string> NamesForJetty() const override {
    std::set<std::string> names;
    next_->tree.listing.ForEach([&](const std::string& path, const TreeEntry& entry) {
      if (IsWarPath(path)) names.insert(entry.name);
      if (entry.name != "WEB-INF") return;
      names.insert(path == entry.name ? target_.filename().string() : NameInTreePath(ParentTreePath(path)));
    });
    return {names.begin(), names.end()};
  }

  absl::Status Put(const std::string& /*in_place*/) override {
    const absl::Status put = PutLink();
    return put.ok() ? ReadLink() : put;
  }

 private:
  static bool HasArchive(const LinkRecord& record) {
    return record.inode != 0 && record.sha256 != Sha256Hex(record.real_path.string());
  }

  const SurveyedTree* deployed_tree() const { return deployed_tree_.has_value() ? &*deployed_tree_ : nullptr; }

  bool HasNextServed() const { return !unpacked_.has_value() && !kept_.IsOnlyStaged(request_.sha256); }

  absl::Status Retire(const LinkRecord& record) {
    NoteRetirement(record);
    return RetireTree(kept_, record);
  }

  // The search for links reaches only the upper levels of a tree, but the survey has found the deeper ones too.
  std::string FindUserOfTree(const std::string& tree) const {
    for (const auto& link : wanted_links_) {
      if (PathsThatLinksNeed(RealPathOf(deployed_.get()), {link}, tree).empty()) continue;
      return absl::StrCat("the link ", JoinTreePath(target_, link.first));
    }
    return FindUser(tree);
  }

  absl::StatusOr<UnpackedTree> Unpack(PartFile& archive) const {
    absl::StatusOr<std::unique_ptr<WorkDirectory>> work = CreateWorkDirectory();
    if (!work.ok()) return work.status();
    const absl::StatusOr<UniqueFd> item = OpenPrivateDirectory((*work)->fd(), WorkDirectory::kItem, 0755);
    if (!item.ok()) return item.status();
    const absl::StatusOr<std::string> top = places_.unpack(archive.fd(), item->get());
    if (!top.ok()) {
      return absl::Status(top.status().code(), absl::StrCat("unpacking in ", RealPathOf((*work)->parent()),
                                                            " failed: ", top.status().message()));
    }
    UniqueFd tree = OpenTreeDirectory(item->get(), *top);
    if (!tree.ok()) return DiskProblem("open", "the unpacked tree", errno);
    absl::StatusOr<TreeRecord> record = RecordUnpackedTree(tree.get());
    if (!record.ok()) return record.status();
    const std::string path = *top == "." ? WorkDirectory::kItem : JoinTreePath(WorkDirectory::kItem, *top);
    return UnpackedTree{*std::move(work), path, std::move(tree), *std::move(record)};
  }

  // Sets `next_link_` and `next_`, as far as the node has the requested release.
  absl::Status SurveyKept(const SurveyLimits& limits) {
    next_.reset();
    next_link_ = ReadLinkRecord(kept_, request_.sha256);
    const UniqueFd top = next_link_.has_value() ? OpenRelease(next_link_->real_path) : UniqueFd();
    if (!top.ok()) return absl::OkStatus();
    next_.emplace(ReadTreeRecord(TreeRecordPath(kept_, next_link_->real_path), limits.max_entries));
    return next_->Survey(top.get(), limits);
  }

  // Sets `deployed_tree_` and `wanted_links_`.
  absl::Status SurveyDeployed(const SurveyLimits& limits) {
    if (!deployed_.ok()) deployed_tree_.reset();
    const std::string real_path = RealPathOf(deployed_.get());
    if (deployed_.ok() && (!deployed_tree_.has_value() || deployed_tree_->real_path != real_path)) {
      std::optional<TreeRecord> record = ReadTreeRecord(TreeRecordPath(kept_, real_path), limits.max_entries);
      // In a tree that the site has installed, each staging guesses the site's files again; the switch uses that guess.
      const bool is_guessed = limits.max_entries == kMaxTreeEntries && !(record.has_value() && record->is_unpacked);
      if (is_guessed) record.reset();
      absl::StatusOr<SurveyedTree> surveyed = SurveyTree(deployed_.get(), record, limits);
      if (!surveyed.ok()) return surveyed.status();
      if (is_guessed) MarkFilesOpenForWriting(&*surveyed);
      deployed_tree_ = *std::move(surveyed);
      const std::optional<SurveyedTree> previous = ListPreviousTree(limits);
      links_of_previous_tree_ = previous.has_value() ? LinksToDataIn(real_path, *previous) : TreeLinks();
    }
    // Only a rollback gets here with a destination that does not exist, and it keeps what the tree has at that path.
    TreeLinks described = rules_.links;
    std::erase_if(described, [](const auto& link) { return IsKnownToBeMissing(link.second); });
    wanted_links_ = WantedLinks(deployed_tree(), described);
    if (!deployed_.ok()) return absl::OkStatus();
    // If the deployed tree holds the data itself, only the trees that lead to that data have the link.
    if (next_.has_value()) wanted_links_ = MergeLinks(wanted_links_, LinksToDataIn(real_path, next_->tree));
    wanted_links_ = MergeLinks(wanted_links_, links_of_previous_tree_);
    return absl::OkStatus();
  }

  // Lists the tree that served before the deployed one, unless that is the next one too.
  std::optional<SurveyedTree> ListPreviousTree(const SurveyLimits& limits) const {
    for (const LinkRecord& record : ReadLinkRecords(kept_)) {
      if (record.real_path == RealPathOf(deployed_.get()) || kept_.IsOnlyStaged(record.sha256)) continue;
      if (next_.has_value() && record.real_path == next_->tree.real_path) break;
      SurveyedTree tree = {.top = OpenRelease(record.real_path), .real_path = record.real_path};
      if (!tree.top.ok()) break;
      tree.listing = ListTree(tree.top.get(), limits.max_entries).value_or(TreeListing());
      return tree;
    }
    return std::nullopt;
  }

  TreeDamage DamageOfKeptTree() const {
    return FindDamage(next_->tree, rules_, wanted_links_, absl::ToUnixNanos(next_link_->used_at));
  }

  // A rollback wants the tree as it has served, with the site's edits and data. Any other rollout wants the release.
  absl::StatusOr<bool> IsKeptTreeUsable(const v1::StageArchive& act, const std::string& in_place) {
    const bool is_in_place = in_place == request_.sha256;
    if (is_in_place && (IsForKeptRelease(act) || !next_->tree.is_unpacked)) return true;
    if (absl::Status surveyed = SurveyDeployed({}); !surveyed.ok()) return surveyed;
    const TreeDamage damage = DamageOfKeptTree();
    if (IsForKeptRelease(act)) return !ReportDamage(damage.untried.empty() ? damage.to_code : damage.untried);
    const SiteFiles site_files = FindSiteFiles(next_->tree, nullptr, rules_, AllLinksOfNext());
    if (is_in_place) {
      if (request_.tree_rules.keep_tree_with_site_files() && !site_files.empty()) return true;
      return !ReportDamage(damage.any) && HasDescribedLinks();
    }
    const TreeLinks obsolete = ObsoleteLinks(deployed_tree(), next_->tree, wanted_links_);
    const bool lacks_covered_files =
        absl::c_any_of(obsolete, [this](const auto& link) { return next_->tree.covered.contains(link.first); });
    if (!site_files.groups.empty()) {
      remarks_.push_back(absl::StrCat(next_->tree.real_path, " has files of yours, which stay there; the release is ",
                                      "unpacked again without them"));
    }
    return !ReportDamage(damage.any) && next_->tree.is_unpacked && site_files.groups.empty() && !lacks_covered_files;
  }

  // Returns true if there is a problem.
  bool ReportDamage(const std::string& problem) {
    if (!problem.empty()) remarks_.push_back(absl::StrCat(next_->tree.real_path, " is not intact: ", problem));
    return !problem.empty();
  }

  TreeLinks AllLinksOfNext() const {
    TreeLinks links = SiteLinksOf(next_->tree);
    links.insert(wanted_links_.begin(), wanted_links_.end());
    return links;
  }

  std::set<std::string> NeededPathsOfNext() const {
    return PathsThatLinksNeed(next_->tree.real_path, wanted_links_, next_->tree.real_path);
  }

  bool HasDescribedLinks() const {
    const std::set<std::string> needed = NeededPathsOfNext();
    return absl::c_all_of(rules_.links, [&](const auto& link) {
      if (needed.contains(link.first)) return true;
      const TreeEntry* const entry = next_->tree.listing.Find(link.first);
      return entry != nullptr && entry->type == TreeEntry::Type::kLink && entry->content == link.second;
    });
  }

  // jettyfleet creates no destination: an empty directory in place of a volume that is not mounted would look like no
  // data.
  absl::Status CheckLinkDestinations() const {
    for (const auto& [path, destination] : rules_.links) {
      if (!IsKnownToBeMissing(destination)) continue;
      return absl::FailedPreconditionError(absl::StrCat("paths.links leads ", JoinTreePath(target_, path), " to ",
                                                        destination,
                                                        ", which does not exist; create, restore or mount it"));
    }
    return absl::OkStatus();
  }

  absl::Status CheckKeptTreeIsUndamaged() const {
    const std::string damage = DamageOfKeptTree().untried;
    if (damage.empty()) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(ShownName(next_->tree.real_path), " is damaged: ", damage,
                                                      "; restore it, or push that release and roll it out"));
  }

  absl::Status CheckSiteFiles(int64_t since_ns) {
    if (!deployed_tree_.has_value()) return absl::OkStatus();
    // The next tree does not lack what it reaches through a link into the deployed one.
    SiteRules rules = rules_;
    const std::string& deployed = deployed_tree_->real_path;
    for (const auto& link : LinksToSamePath(deployed, wanted_links_, deployed)) {
      rules.volatile_paths.push_back(link.first);
    }
    const SiteFiles files = FindSiteFiles(*deployed_tree_, &next_->tree, rules, wanted_links_, since_ns);
    // Logs change all the time, so the switch does not name them again.
    if (since_ns == kEver && !files.ignored.empty()) remarks_.push_back(DescribeIgnoredFiles(files, deployed));
    const bool is_refused = request_.tree_rules.refuse_to_leave_files() && !files.empty();
    // After the switch, the files are found only under the real path.
    for (std::string& line : DescribeSiteFiles(files, is_refused ? target_.string() : deployed_tree_->real_path)) {
      remarks_.push_back(std::move(line));
    }
    if (!is_refused) return absl::OkStatus();
    for (std::string& line : DescribeRemedies(files, target_)) remarks_.push_back(std::move(line));
    return absl::FailedPreconditionError(DescribeRefusal(files, target_));
  }

  void RemarkOnGuess() {
    if (!deployed_tree_.has_value() || deployed_tree_->is_unpacked || !request_.tree_rules.refuse_to_leave_files())
      return;
    remarks_.push_back(absl::StrCat("jettyfleet does not know the original of ", deployed_tree_->real_path,
                                    ", so it can tell your own files there only by their times; that tree is kept"));
  }

  absl::Status CheckLayout() const {
    if (!deployed_tree_.has_value()) return absl::OkStatus();
    const std::string directory = FindExtraTopDirectory(deployed_tree_->listing, next_->tree.listing);
    if (directory.empty()) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        "the archive has the application in its directory '", ShownName(directory), "', so all paths below ",
        target_.string(), " would change; pack that directory without the files that lie beside it"));
  }

  absl::Status CheckApplicationCanRead(const TreeListing& listing) const {
    if (request_.place.unit().empty()) return absl::OkStatus();
    const absl::StatusOr<UnitState> unit = places_.read_unit(request_.place.unit());
    if (!unit.ok()) return unit.status();
    const absl::StatusOr<Credentials> user = CredentialsOf(unit->user, unit->group);
    const std::string path = user.ok() ? FindUnreadableCode(listing, *user) : "";
    // If the deployed tree appears unreadable too, the application has rights that its unit's user does not show.
    if (path.empty() || (deployed_tree_.has_value() && !FindUnreadableCode(deployed_tree_->listing, *user).empty())) {
      return absl::OkStatus();
    }
    return absl::FailedPreconditionError(
        absl::StrCat("user ", unit->user, " could not read ", ShownName(path),
                     ", because the archive makes it private; run 'chmod -R go+rX' on the code before you pack it"));
  }

  // FailedPrecondition is a refusal.
  // This is no reason to refuse, because a site may deploy a shared tree once for each of its units.
  void RemarkOnSharedUse() {
    if (!deployed_.ok()) return;
    const std::set<std::string> services = ServicesUsing(RealPathOf(deployed_.get()));
    if (services.size() < 2) return;
    remarks_.push_back(absl::StrCat(absl::StrJoin(services, " and "), " use ", target_.string(),
                                    ", but only one of them is restarted and tested; give each a link of its own"));
  }

  // A changing URL only gets a warning, because an application may set its context path itself.
  void RemarkOnChangingUrl() {
    if (request_.place.unit().empty()) return;
    const absl::StatusOr<UnitState> unit = places_.read_unit(request_.place.unit());
    if (!unit.ok()) return;
    for (std::string& line : WarnOfChangingUrls(*unit, target_)) remarks_.push_back(std::move(line));
  }

  absl::Status CheckAndAdaptNext(const v1::StageArchive& act) {
    absl::Status status = SurveyDeployed({});
    if (status.ok() && !IsForKeptRelease(act)) status = CheckLinkDestinations();
    if (status.ok() && !unpacked_.has_value()) status = CheckKeptTreeIsUndamaged();
    if (status.ok() && unpacked_.has_value() && !IsForKeptRelease(act)) status = CheckLayout();
    if (status.ok()) RemarkOnGuess();
    if (status.ok()) RemarkOnSharedUse();
    if (status.ok() && !IsForKeptRelease(act)) RemarkOnChangingUrl();
    if (status.ok()) status = CheckSiteFiles(kEver);
    // Staging has no gate, and what serves now may use files of a tree that has served. Only the switch changes that.
    if (status.ok() && !HasNextServed() && (unpacked_.has_value() || !act.only_compare())) status = AdaptNext();
    if (status.ok() && unpacked_.has_value()) {
      const absl::StatusOr<TreeListing> adapted = ListTree(next_->tree.top.get(), kMaxTreeEntries);
      if (!adapted.ok()) return adapted.status();
      CopyInodesAndTimes(*adapted, &*next_->record);
      if (!IsForKeptRelease(act)) status = CheckApplicationCanRead(*adapted);
    }
    const bool has_new_guess = deployed_tree_.has_value() && !deployed_tree_->is_unpacked;
    if (!status.ok() || !has_new_guess || act.only_compare() || IsForKeptRelease(act)) return status;
    return kept_.WithRealPaths(
        WriteTreeRecord(TreeRecordPath(kept_, deployed_tree_->real_path), RecordInstallation(deployed_tree_->listing)));
  }

  // Gives the next tree the links and permissions that the deployed one has now.
  absl::Status AdaptNext() {
    const bool has_served = HasNextServed();
    const TreeState state = unpacked_.has_value() ? TreeState::kPrivate
                            : has_served          ? TreeState::kHasServed
                                                  : TreeState::kStaged;
    // A survey of a new tree hashes nothing again, because only links and directories have been changed so far.
    const auto survey_if = [this](const absl::StatusOr<bool>& has_changed) {
      absl::Status status = has_changed.status();
      if (has_changed.value_or(true)) status.Update(next_->SurveyAgain());
      return status;
    };
    const std::set<std::string> needed = NeededPathsOfNext();
    TreeLinks obsolete = ObsoleteLinks(deployed_tree(), next_->tree, wanted_links_);
    std::erase_if(obsolete, [&needed](const auto& link) { return needed.contains(link.first); });
    absl::Status status = survey_if(RemoveObsoleteLinks(next_->tree, obsolete, &remarks_));
    status.Update(survey_if(PlaceLinks(deployed_tree(), next_->tree, wanted_links_, needed, &remarks_)));
    const int parent = unpacked_.has_value() ? unpacked_->work->parent() : parent_.fd.get();
    status.Update(CarryPermissions(deployed_tree(), next_->tree, state,
                                   ReadFileAttributes(parent).value_or(FileAttributes()), &remarks_));
    // A tree that has served works with the links and permissions that it has, and a rollback to it must not fail over
    // them.
    if (status.ok() || !has_served || request_.tree_rules.refuse_to_leave_files()) return status;
    remarks_.emplace_back(status.message());
    return absl::OkStatus();
  }

  absl::Status PublishUnpacked() {
    // The tree that had this digest until now is no longer that release. While it is deployed, a rollback may need it.
    if (const std::optional<LinkRecord> replaced = ReadLinkRecord(kept_, request_.sha256)) {
      const bool is_deployed = replaced->real_path == RealPathOf(deployed_.get());
      const absl::Status renamed =
          is_deployed ? RenameLinkRecordAfterPath(kept_, *replaced, kKeptRecord) : Retire(*replaced);
      if (!renamed.ok()) return renamed;
    }
    const WorkDirectory& work = *unpacked_->work;
    const LinkRecord record = NewRecord(work.parent(), InodeAt(work.fd(), unpacked_->item));
    absl::Status status = ForgetTreeAt(kept_, record.real_path);
    if (status.ok())
      status = kept_.WithRealPaths(WriteTreeRecord(TreeRecordPath(kept_, record.real_path), *next_->record));
    return status.ok() ? Publish(work, unpacked_->item, record.real_path.filename(), record) : status;
  }

  const SiteRules rules_;
  // These two describe the requested release. After Install, `next_` is the new tree in `unpacked_`.
  std::optional<LinkRecord> next_link_;
  std::optional<RecordedTree> next_;
  std::optional<UnpackedTree> unpacked_;
  std::optional<SurveyedTree> deployed_tree_;
  // These lead into the deployed tree, and are read together with it.
  TreeLinks links_of_previous_tree_;
  TreeLinks wanted_links_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ReleasePart>> OpenLinkedTree(const PartRequest& request, const StagerPlaces& places) {
  absl::StatusOr<LinkPlace> place = LinkPlace::Open(request.target, places);
  if (!place.ok()) return place.status();
  auto tree = std::make_unique<LinkedTree>(request, places, *std::move(place));
  if (absl::Status read = tree->ReadLink(); !read.ok()) return read;
  return std::unique_ptr<ReleasePart>(std::move(tree));
}

}  // namespace jettyfleet
