#include "agent/inspect/digest/as_pushed.h"

#include <filesystem>
#include <map>
#include <system_error>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "agent/json_file.h"
#include "common/file.h"
#include "proto/configuration.pb.h"

namespace jettyfleet {
namespace {

// By path with links resolved, as far as the folders go.
std::map<std::string, v1::LedgerFile> WrittenFiles(const std::string& state_dir) {
  std::map<std::string, v1::LedgerFile> written;
  for (const std::filesystem::path& entry : PathsIn(absl::StrCat(state_dir, "/configuration"))) {
    v1::ConfigurationLedger ledger;
    if (!ReadJsonFile((entry / "ledger.json").string(), &ledger).ok()) continue;
    std::error_code ignored;
    const std::filesystem::path target = std::filesystem::weakly_canonical(ledger.target(), ignored);
    for (const v1::LedgerFile& file : ledger.files()) written[(target / file.path()).string()] = file;
  }
  return written;
}

}  // namespace

void TakeAsPushed(const std::string& state_dir, v1::TreeFact* tree) {
  const std::map<std::string, v1::LedgerFile> written = WrittenFiles(state_dir);
  if (written.empty()) return;
  std::error_code error;
  const std::filesystem::path root = std::filesystem::weakly_canonical(tree->root(), error);
  for (v1::FileFact& file : *tree->mutable_files()) {
    const auto found = written.find(file.path().empty() ? root.string() : (root / file.path()).string());
    if (found == written.end() || absl::HexStringToBytes(found->second.sha256()) != file.sha256()) continue;
    file.set_sha256(absl::HexStringToBytes(found->second.pushed_sha256()));
  }
}

}  // namespace jettyfleet
