#include "agent/configuration/deployed_configuration.h"

#include <optional>
#include <set>

#include "absl/algorithm/container.h"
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

absl::StatusOr<std::vector<std::string>> DeployedConfiguration::GoneWith(const v1::ConfigurationSet& next) const {
  const absl::StatusOr<v1::ConfigurationLedger> ledger = store_.Ledger();
  if (!ledger.ok()) return ledger.status();
  const std::set<std::string> stay = PathsOf(next);
  std::vector<std::string> gone;
  for (const v1::LedgerFile& file : ledger->files()) {
    if (!stay.contains(file.path())) gone.push_back(file.path());
  }
  return gone;
}

absl::StatusOr<bool> DeployedConfiguration::Has(const v1::ConfigurationSet& rendered) const {
  for (const v1::ConfigurationFile& file : rendered.files()) {
    const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(file.path());
    if (!found.ok()) return found.status();
    if (!found->has_value() || (*found)->content() != file.content()) return false;
  }
  const absl::StatusOr<std::vector<std::string>> gone = GoneWith(rendered);
  if (!gone.ok()) return gone.status();
  return gone->empty();
}

absl::StatusOr<std::vector<std::string>> DeployedConfiguration::Changes(const v1::ConfigurationSet& rendered,
                                                                        std::size_t most_lines) const {
  std::vector<std::string> lines;
  MaskNumbering masks;
  const auto add = [&](const std::string& path, const std::string& before, const std::string& after, const char* what) {
    const std::string diff = masks.Apply(TextDiff(before, after, kLinesOfFile));
    if (diff.empty()) return;
    lines.push_back(absl::StrCat(tree_.PathOf(path), what));
    for (const absl::string_view line : absl::StrSplit(diff, '\n', absl::SkipEmpty())) lines.emplace_back(line);
  };
  for (const v1::ConfigurationFile& file : rendered.files()) {
    const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(file.path());
    if (!found.ok()) return found.status();
    const std::string before = found->has_value() ? Masked(file.path(), (*found)->content()) : "";
    add(file.path(), before, Masked(file.path(), file.content()), found->has_value() ? "" : " (new)");
  }
  const absl::StatusOr<std::vector<std::string>> gone = GoneWith(rendered);
  if (!gone.ok()) return gone.status();
  for (const std::string& path : *gone) lines.push_back(absl::StrCat(tree_.PathOf(path), " (removed)"));
  if (lines.size() > most_lines) {
    const std::size_t more = lines.size() - most_lines + 1;
    lines.resize(most_lines - 1);
    lines.push_back(absl::StrCat("and ", more, " more lines"));
  }
  return lines;
}

absl::StatusOr<FileDress> DeployedConfiguration::DressFor(const v1::ConfigurationFile& file, bool verbatim) const {
  if (verbatim && file.has_owner()) {
    const v1::FileOwner& owner = file.owner();
    return FileDress{owner.user(), owner.group(), static_cast<mode_t>(owner.mode() & 0777), owner.context()};
  }
  const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(file.path());
  if (!found.ok()) return found.status();
  if (found->has_value()) return DressFor(**found, /*verbatim=*/true);
  const bool secret = Masked(file.path(), file.content()) != file.content();
  absl::StatusOr<FileDress> dress = tree_.DressOfNew(file.path(), secret, readers_);
  if (dress.ok() && file.executable()) dress->mode |= (dress->mode & 0444) >> 2;
  return dress;
}

absl::StatusOr<DeployedConfiguration::Version> DeployedConfiguration::Read(const std::string& sha256) const {
  absl::StatusOr<v1::ConfigurationSet> pushed = store_.Read(sha256);
  if (!pushed.ok()) return pushed.status();
  absl::StatusOr<v1::ConfigurationSet> rendered = Rendered(*pushed);
  if (!rendered.ok()) return rendered.status();
  const absl::StatusOr<v1::ConfigurationSet> site_files = store_.SiteFiles(sha256);
  if (!site_files.ok()) return site_files.status();
  const absl::StatusOr<std::vector<std::string>> gone = GoneWith(*rendered);
  if (!gone.ok()) return gone.status();
  for (const v1::ConfigurationFile& file : site_files->files()) {
    if (absl::c_linear_search(*gone, file.path())) *rendered->add_files() = file;
  }
  return Version{*std::move(pushed), *std::move(rendered)};
}

absl::StatusOr<v1::ConfigurationSet> DeployedConfiguration::FilesToInstall(const std::string& sha256) const {
  absl::StatusOr<Version> version = Read(sha256);
  if (!version.ok()) return version.status();
  return std::move(version->rendered);
}

absl::Status DeployedConfiguration::SaveSiteFiles(const v1::ConfigurationSet& next) const {
  const absl::StatusOr<v1::ConfigurationLedger> ledger = store_.Ledger();
  if (!ledger.ok()) return ledger.status();
  // Before the first version, HashInPlace keeps all files.
  if (ledger->sha256().empty()) return absl::OkStatus();
  const absl::StatusOr<v1::ConfigurationSet> found = FilesAsTheyAre(next);
  if (!found.ok()) return found.status();
  v1::ConfigurationSet site_files;
  site_files.set_verbatim(true);
  for (const v1::ConfigurationFile& file : found->files()) {
    const auto is_same = [&file](const v1::LedgerFile& installed) { return installed.path() == file.path(); };
    if (absl::c_none_of(ledger->files(), is_same)) *site_files.add_files() = file;
  }
  return store_.SetSiteFiles(ledger->sha256(), site_files);
}

absl::Status DeployedConfiguration::Prepare(const std::string& sha256) {
  const absl::StatusOr<Version> version = Read(sha256);
  if (!version.ok()) return version.status();
  const v1::ConfigurationSet& set = version->rendered;
  absl::StatusOr<v1::ConfigurationLedger> ledger = store_.Ledger();
  if (!ledger.ok()) return ledger.status();
  if (absl::Status saved = SaveSiteFiles(set); !saved.ok()) return saved;
  // Of an interrupted one: Put would take them for its own.
  if (absl::Status dropped = tree_.DropLeftovers(); !dropped.ok()) return dropped;
  std::vector<std::string> made(ledger->folders().begin(), ledger->folders().end());
  const std::size_t before = made.size();
  for (const v1::ConfigurationFile& file : set.files()) {
    if (absl::Status folders = tree_.MakeFolders(file.path(), &made); !folders.ok()) return folders;
    const absl::StatusOr<std::optional<v1::ConfigurationFile>> found = tree_.Read(file.path());
    if (!found.ok()) return found.status();
    if (found->has_value() && (*found)->content() == file.content()) continue;
    const absl::StatusOr<FileDress> dress = DressFor(file, set.verbatim());
    if (!dress.ok()) return dress.status();
    if (absl::Status next = tree_.PrepareNext(file.path(), file.content(), *dress); !next.ok()) return next;
  }
  if (made.size() == before) return absl::OkStatus();
  ledger->mutable_folders()->Assign(made.begin(), made.end());
  return store_.SetLedger(*std::move(ledger));
}

void DeployedConfiguration::Abandon(const std::string& sha256) const {
  const absl::StatusOr<v1::ConfigurationSet> set = FilesToInstall(sha256);
  if (!set.ok()) return;
  // What stays is written over by the next one.
  for (const v1::ConfigurationFile& file : set->files()) tree_.DropNext(file.path()).IgnoreError();
}

bool DeployedConfiguration::IsUnits() const { return absl::StartsWith(store_.target(), "/etc/systemd/"); }

absl::Status DeployedConfiguration::Note(const std::string& sha256, const Version& version) {
  absl::StatusOr<v1::ConfigurationLedger> ledger = store_.Ledger();
  if (!ledger.ok()) return ledger.status();
  ledger->set_sha256(sha256);
  ledger->clear_files();
  // The site's files come last, and belong to the site again.
  for (int i = 0; i < version.pushed.files_size(); ++i) {
    v1::LedgerFile* const file = ledger->add_files();
    file->set_path(version.rendered.files(i).path());
    file->set_sha256(Sha256Hex(version.rendered.files(i).content()));
    file->set_pushed_sha256(Sha256Hex(version.pushed.files(i).content()));
  }
  return store_.SetLedger(*std::move(ledger));
}

absl::Status DeployedConfiguration::Adopt(const std::string& sha256) {
  const absl::StatusOr<Version> version = Read(sha256);
  if (!version.ok()) return version.status();
  if (absl::Status saved = SaveSiteFiles(version->rendered); !saved.ok()) return saved;
  return Note(sha256, *version);
}

absl::Status DeployedConfiguration::Put(const std::string& sha256) {
  const absl::StatusOr<Version> version = Read(sha256);
  if (!version.ok()) return version.status();
  const absl::StatusOr<v1::ConfigurationLedger> ledger = store_.Ledger();
  if (!ledger.ok()) return ledger.status();
  const absl::StatusOr<std::vector<std::string>> gone = GoneWith(version->rendered);
  if (!gone.ok()) return gone.status();
  for (const v1::ConfigurationFile& file : version->rendered.files()) {
    if (absl::Status put = tree_.PutNext(file.path()); !put.ok()) return put;
  }
  const std::vector<std::string> made(ledger->folders().begin(), ledger->folders().end());
  for (const std::string& path : *gone) {
    if (absl::Status removed = tree_.Remove(path, made); !removed.ok()) return removed;
  }
  if (absl::Status noted = Note(sha256, *version); !noted.ok()) return noted;
  return IsUnits() ? ReloadUnits() : absl::OkStatus();
}

absl::Status ReloadUnits() {
  const CommandOutput ran = RunCommand({"systemctl", "daemon-reload"}, absl::Seconds(30));
  if (!ran.status.ok()) return ran.status;
  return ran.exit_code == 0 ? absl::OkStatus()
                            : absl::UnavailableError(absl::StrCat("systemctl daemon-reload: ", ran.err));
}

}  // namespace jettyfleet
