#include "agent/configuration/deployed_configuration.h"

#include <algorithm>
#include <optional>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "common/run_command.h"
#include "common/secrets/mask_secrets.h"
#include "common/sha256.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kLinesOfFile = 60;
constexpr std::size_t kMaxListBytes = 1200;
constexpr int kMaxLinesOfList = 8;

std::string Masked(const std::string& path, const std::string& content) {
  const bool is_text = content.find('\0') == std::string::npos;
  return is_text ? MaskSecrets(content, TextKindOf(path))
                 : absl::StrCat("(not text, SHA-256 ", Sha256Hex(content).substr(0, 16), ")");
}

std::set<std::string> PathsOf(const v1::ConfigurationSet& set) {
  std::set<std::string> paths;
  for (const v1::ConfigurationFile& file : set.files()) paths.insert(file.path());
  return paths;
}

// jettyfleet writes no link of its own.
bool IsWrittenByJettyfleet(const std::map<std::string, std::set<std::string>>& installed,
                           const v1::ConfigurationFile& found) {
  const auto digests = installed.find(found.path());
  return found.link().empty() && digests != installed.end() && digests->second.contains(Sha256Hex(found.content()));
}

}  // namespace

absl::StatusOr<v1::ConfigurationSet> DeployedConfiguration::Rendered(v1::ConfigurationSet set) const {
  if (set.verbatim()) return set;
  for (v1::ConfigurationFile& file : *set.mutable_files()) {
    absl::StatusOr<std::string> content = WithOwnValues(file.content(), values_);
    if (!content.ok()) {
      return absl::Status(content.status().code(), absl::StrCat(file.path(), ": ", content.status().message()));
    }
    file.set_content(*std::move(content));
  }
  return set;
}

absl::StatusOr<bool> DeployedConfiguration::IsUntouched(const v1::ConfigurationLedger& ledger) const {
  if (ledger.sha256().empty()) return false;
  for (const v1::LedgerFile& file : ledger.files()) {
    const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(file.path());
    if (!found.ok()) return found.status();
    if (!found->has_value() || Sha256Hex((*found)->content()) != file.sha256()) return false;
  }
  return true;
}

absl::StatusOr<v1::ConfigurationSet> DeployedConfiguration::FilesAsTheyAre(const v1::ConfigurationSet& next) const {
  const absl::StatusOr<v1::ConfigurationLedger> ledger = store_.Ledger();
  if (!ledger.ok()) return ledger.status();
  std::set<std::string> paths = PathsOf(next);
  for (const v1::LedgerFile& file : ledger->files()) paths.insert(file.path());
  v1::ConfigurationSet found;
  found.set_verbatim(true);
  for (const std::string& path : paths) {
    absl::StatusOr<std::optional<v1::ConfigurationFile>> file = tree_.Read(path);
    if (!file.ok()) return file.status();
    if (file->has_value()) *found.add_files() = **std::move(file);
  }
  return found;
}

absl::StatusOr<std::string> DeployedConfiguration::HashInPlace(const v1::ConfigurationSet& next) {
  const absl::StatusOr<v1::ConfigurationLedger> ledger = store_.Ledger();
  if (!ledger.ok()) return ledger.status();
  const absl::StatusOr<bool> untouched = IsUntouched(*ledger);
  if (!untouched.ok()) return untouched.status();
  if (*untouched && store_.Read(ledger->sha256()).ok()) return ledger->sha256();
  const absl::StatusOr<v1::ConfigurationSet> found = FilesAsTheyAre(next);
  if (!found.ok()) return found.status();
  return store_.Keep(*found);
}

absl::StatusOr<DeployedConfiguration::Installed> DeployedConfiguration::InstalledFiles() const {
  const absl::StatusOr<v1::ConfigurationLedger> ledger = store_.Ledger();
  if (!ledger.ok()) return ledger.status();
  const absl::StatusOr<v1::ConfigurationLedger> incoming = store_.Incoming();
  if (!incoming.ok()) return incoming.status();
  Installed installed;
  for (const v1::LedgerFile& file : ledger->files()) installed[file.path()].insert(file.sha256());
  for (const v1::LedgerFile& file : incoming->files()) {
    const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(file.path());
    if (!found.ok()) return found.status();
    const bool has_arrived = found->has_value() && Sha256Hex((*found)->content()) == file.sha256();
    if (has_arrived) installed[file.path()].insert(file.sha256());
  }
  return installed;
}

absl::StatusOr<DeployedConfiguration::Plan> DeployedConfiguration::PlanFor(const std::string& sha256) const {
  absl::StatusOr<v1::ConfigurationSet> pushed = store_.Read(sha256);
  if (!pushed.ok()) return pushed.status();
  absl::StatusOr<v1::ConfigurationSet> rendered = Rendered(*pushed);
  if (!rendered.ok()) return rendered.status();
  const absl::StatusOr<Installed> installed = InstalledFiles();
  if (!installed.ok()) return installed.status();
  const absl::StatusOr<SiteCopies> copies = SiteCopies::Load(store_, values_);
  if (!copies.ok()) return copies.status();
  Plan plan = {*std::move(pushed), *std::move(rendered)};
  const std::set<std::string> paths_of_version = PathsOf(plan.pushed);
  for (const auto& [path, digests] : *installed) {
    if (paths_of_version.contains(path)) continue;
    const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(path);
    if (!found.ok()) return found.status();
    const auto copy = copies->files().find(path);
    const bool has_copy = copy != copies->files().end();
    if (found->has_value() &&
        (!IsWrittenByJettyfleet(*installed, **found) || (has_copy && IsSameFile(**found, copy->second)))) {
      plan.left.push_back(path);
    } else if (has_copy) {
      *plan.files.add_files() = copy->second;
    } else {
      plan.removed.push_back(path);
    }
  }
  return plan;
}

absl::StatusOr<bool> DeployedConfiguration::Has(const Plan& plan) const {
  for (const v1::ConfigurationFile& file : plan.files.files()) {
    const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(file.path());
    if (!found.ok()) return found.status();
    if (!found->has_value() || !IsSameFile(**found, file)) return false;
  }
  return plan.removed.empty();
}

absl::StatusOr<std::vector<std::string>> DeployedConfiguration::Changes(const Plan& plan,
                                                                        std::size_t most_lines) const {
  std::vector<std::string> lines;
  MaskNumbering masks;
  const auto add = [&](const std::string& path, const std::string& before, const std::string& after, const char* what) {
    const std::string diff = masks.Apply(TextDiff(before, after, kLinesOfFile));
    if (diff.empty()) return;
    lines.push_back(absl::StrCat(tree_.PathOf(path), what));
    for (const absl::string_view line : absl::StrSplit(diff, '\n', absl::SkipEmpty())) lines.emplace_back(line);
  };
  for (int i = 0; i < plan.files.files_size(); ++i) {
    const v1::ConfigurationFile& file = plan.files.files(i);
    const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(file.path());
    if (!found.ok()) return found.status();
    const std::string before = found->has_value() ? Masked(file.path(), (*found)->content()) : "";
    const char* const what = i >= plan.pushed.files_size() ? " (your own file comes back)"
                             : found->has_value()          ? ""
                                                           : " (new)";
    add(file.path(), before, Masked(file.path(), file.content()), what);
  }
  for (const std::string& path : plan.removed) lines.push_back(absl::StrCat(tree_.PathOf(path), " (removed)"));
  for (const std::string& path : plan.left) lines.push_back(absl::StrCat(tree_.PathOf(path), " (your own file stays)"));
  if (lines.size() > most_lines) {
    const std::size_t more = lines.size() - most_lines + 1;
    lines.resize(most_lines - 1);
    lines.push_back(absl::StrCat("and ", more, " more lines"));
  }
  return lines;
}

absl::StatusOr<FileDress> DeployedConfiguration::DressFor(const v1::ConfigurationFile& file) const {
  // Only a file that was read on this node has an owner.
  if (file.has_owner()) {
    const v1::FileOwner& owner = file.owner();
    return FileDress{owner.user(), owner.group(), static_cast<mode_t>(owner.mode() & 0777), owner.context()};
  }
  const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(file.path());
  if (!found.ok()) return found.status();
  if (found->has_value()) return DressFor(**found);
  const bool secret = Masked(file.path(), file.content()) != file.content();
  absl::StatusOr<FileDress> dress = tree_.DressOfNew(file.path(), secret, readers_);
  if (dress.ok() && file.executable()) dress->mode |= (dress->mode & 0444) >> 2;
  return dress;
}

absl::StatusOr<SiteCopies> DeployedConfiguration::CopiesOfInstalledPaths(const Installed& installed) const {
  absl::StatusOr<SiteCopies> copies = SiteCopies::Load(store_, values_);
  if (!copies.ok()) return copies;
  std::vector<std::string> returned;
  for (const auto& [path, copy] : copies->files()) {
    if (!installed.contains(path)) returned.push_back(path);
  }
  for (const std::string& path : returned) {
    const std::optional<v1::ConfigurationFile> found = tree_.Read(path).value_or(std::nullopt);
    copies->Forget(path, found.has_value() ? &*found : nullptr);
  }
  return copies;
}

absl::StatusOr<std::vector<std::string>> DeployedConfiguration::SaveSiteFiles(const Plan& plan) {
  const absl::StatusOr<Installed> installed = InstalledFiles();
  if (!installed.ok()) return installed.status();
  absl::StatusOr<SiteCopies> copies = CopiesOfInstalledPaths(*installed);
  if (!copies.ok()) return copies.status();
  std::vector<std::string> replaced;
  for (int i = 0; i < plan.pushed.files_size(); ++i) {
    const v1::ConfigurationFile& next = plan.files.files(i);
    const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(next.path());
    if (!found.ok()) return found.status();
    if (!found->has_value() || IsWrittenByJettyfleet(*installed, **found)) continue;
    const bool is_same = IsSameFile(**found, next);
    // A fix that was made on the node first, and then pushed, leaves a file of jettyfleet's what it was.
    const bool is_pushed_fix = is_same && !plan.pushed.verbatim() && installed->contains(next.path()) &&
                               !copies->files().contains(next.path()) && (*found)->link().empty();
    if (!is_pushed_fix) copies->Set(**found);
    if (!is_same) replaced.push_back(next.path());
  }
  if (absl::Status saved = copies->Save(&remarks_); !saved.ok()) return saved;
  return replaced;
}

absl::Status DeployedConfiguration::PrepareFile(const v1::ConfigurationFile& file) const {
  if (!file.link().empty()) return tree_.PrepareNextLink(file.path(), file.link());
  const absl::StatusOr<FileDress> dress = DressFor(file);
  if (!dress.ok()) return dress.status();
  return tree_.PrepareNext(file.path(), file.content(), *dress);
}

absl::Status DeployedConfiguration::Prepare(const std::string& sha256) {
  const absl::StatusOr<Plan> plan = PlanFor(sha256);
  if (!plan.ok()) return plan.status();
  absl::StatusOr<v1::ConfigurationLedger> ledger = store_.Ledger();
  if (!ledger.ok()) return ledger.status();
  const absl::StatusOr<Installed> installed = InstalledFiles();
  if (!installed.ok()) return installed.status();
  absl::StatusOr<v1::ConfigurationLedger> incoming = store_.Incoming();
  if (!incoming.ok()) return incoming.status();
  absl::StatusOr<std::vector<std::string>> replaced = SaveSiteFiles(*plan);
  if (!replaced.ok()) return replaced.status();
  replaced_ = *std::move(replaced);
  restored_.clear();
  // Of an interrupted one: Put would take them for its own.
  if (absl::Status dropped = tree_.DropLeftovers(); !dropped.ok()) return dropped;
  // Of an earlier switch, only the files that have arrived still matter.
  auto& announced = *incoming->mutable_files();
  const auto has_not_arrived = [&installed](const v1::LedgerFile& file) {
    return !installed->contains(file.path()) || !installed->at(file.path()).contains(file.sha256());
  };
  announced.erase(std::remove_if(announced.begin(), announced.end(), has_not_arrived), announced.end());
  std::vector<std::string> made(ledger->folders().begin(), ledger->folders().end());
  const std::size_t before = made.size();
  for (int i = 0; i < plan->files.files_size(); ++i) {
    const v1::ConfigurationFile& file = plan->files.files(i);
    if (absl::Status folders = tree_.MakeFolders(file.path(), &made); !folders.ok()) return folders;
    const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(file.path());
    if (!found.ok()) return found.status();
    if (found->has_value() && IsSameFile(**found, file)) continue;
    if (absl::Status next = PrepareFile(file); !next.ok()) return next;
    if (i >= plan->pushed.files_size()) {
      restored_.push_back(file.path());
    } else {
      v1::LedgerFile* const entry = announced.Add();
      entry->set_path(file.path());
      entry->set_sha256(Sha256Hex(file.content()));
    }
  }
  if (absl::Status noted = store_.SetIncoming(*std::move(incoming)); !noted.ok()) return noted;
  if (made.size() == before) return absl::OkStatus();
  ledger->mutable_folders()->Assign(made.begin(), made.end());
  return store_.SetLedger(*std::move(ledger));
}

void DeployedConfiguration::Abandon(const std::string& sha256) const {
  const absl::StatusOr<Plan> plan = PlanFor(sha256);
  if (!plan.ok()) return;
  // What stays is written over by the next one.
  for (const v1::ConfigurationFile& file : plan->files.files()) tree_.DropNext(file.path()).IgnoreError();
}

bool DeployedConfiguration::IsUnits() const { return absl::StartsWith(store_.target(), "/etc/systemd/"); }

absl::Status DeployedConfiguration::Note(const std::string& sha256, const Plan& plan) {
  absl::StatusOr<v1::ConfigurationLedger> ledger = store_.Ledger();
  if (!ledger.ok()) return ledger.status();
  ledger->set_sha256(sha256);
  ledger->clear_files();
  // The site's files come last, and belong to the site again. So do the links in a snapshot.
  for (int i = 0; i < plan.pushed.files_size(); ++i) {
    if (!plan.pushed.files(i).link().empty()) continue;
    v1::LedgerFile* const file = ledger->add_files();
    file->set_path(plan.files.files(i).path());
    file->set_sha256(Sha256Hex(plan.files.files(i).content()));
    file->set_pushed_sha256(Sha256Hex(plan.pushed.files(i).content()));
  }
  if (absl::Status noted = store_.SetLedger(*std::move(ledger)); !noted.ok()) return noted;
  if (absl::Status cleared = store_.ClearIncoming(); !cleared.ok()) return cleared;
  Remark("not removed, because it is your own or was changed on this node: ", plan.left,
         "; delete it on each node if you no longer need it");
  // If the copies of the files that came back cannot be dropped now, the next switch does that.
  const absl::StatusOr<Installed> installed = InstalledFiles();
  absl::StatusOr<SiteCopies> copies = installed.ok() ? CopiesOfInstalledPaths(*installed) : installed.status();
  if (copies.ok()) copies->Save(&remarks_).IgnoreError();
  return absl::OkStatus();
}

void DeployedConfiguration::Remark(const std::string& before, const std::vector<std::string>& paths,
                                   const std::string& after) {
  std::size_t next = 0;
  for (int line = 1; next < paths.size() && line <= kMaxLinesOfList; ++line) {
    std::string list;
    while (next < paths.size() && list.size() < kMaxListBytes) {
      absl::StrAppend(&list, list.empty() ? "" : ", ", tree_.PathOf(paths[next++]));
    }
    if (line == kMaxLinesOfList && next < paths.size()) absl::StrAppend(&list, " and ", paths.size() - next, " more");
    remarks_.push_back(absl::StrCat(before, list, after));
  }
}

absl::Status DeployedConfiguration::Adopt(const std::string& sha256) {
  const absl::StatusOr<Plan> plan = PlanFor(sha256);
  if (!plan.ok()) return plan.status();
  if (absl::Status saved = SaveSiteFiles(*plan).status(); !saved.ok()) return saved;
  return Note(sha256, *plan);
}

absl::Status DeployedConfiguration::Put(const std::string& sha256) {
  const absl::StatusOr<Plan> plan = PlanFor(sha256);
  if (!plan.ok()) return plan.status();
  const absl::StatusOr<v1::ConfigurationLedger> ledger = store_.Ledger();
  if (!ledger.ok()) return ledger.status();
  for (const v1::ConfigurationFile& file : plan->files.files()) {
    if (absl::Status put = tree_.PutNext(file.path()); !put.ok()) return put;
  }
  const std::vector<std::string> made(ledger->folders().begin(), ledger->folders().end());
  for (const std::string& path : plan->removed) {
    if (absl::Status removed = tree_.Remove(path, made); !removed.ok()) return removed;
  }
  Remark("removed, because this version lacks it: ", plan->removed, "");
  Remark("restored your own ", std::exchange(restored_, {}), ", because this version lacks it");
  Remark("replaced your own ", std::exchange(replaced_, {}), "; it comes back with any version that lacks it");
  if (absl::Status noted = Note(sha256, *plan); !noted.ok()) return noted;
  return IsUnits() ? ReloadUnits() : absl::OkStatus();
}

absl::Status DeployedConfiguration::RemoveVersion(const std::string& sha256) {
  const absl::StatusOr<Installed> installed = InstalledFiles();
  if (!installed.ok()) return installed.status();
  // If an earlier release has written the store, the version may hold the only copy of a file of the site's.
  absl::StatusOr<SiteCopies> copies = CopiesOfInstalledPaths(*installed);
  if (!copies.ok()) return copies.status();
  if (absl::Status saved = copies->Save(&remarks_); !saved.ok()) return saved;
  return store_.Remove(sha256);
}

absl::Status ReloadUnits() {
  const CommandOutput ran = RunCommand({"systemctl", "daemon-reload"}, absl::Seconds(30));
  if (!ran.status.ok()) return ran.status;
  return ran.exit_code == 0 ? absl::OkStatus()
                            : absl::UnavailableError(absl::StrCat("systemctl daemon-reload: ", ran.err));
}

}  // namespace jettyfleet
