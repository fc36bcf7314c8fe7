#include "client/validate/file_kinds.h"

#include <cstddef>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "common/description/description_yaml.h"
#include "common/description/yaml_reader.h"
#include "common/pki/host_file.h"
#include "common/settings/notify_conf.h"
#include "common/settings/os_update_conf.h"
#include "common/settings/program_keys.h"
#include "common/text.h"
#include "common/tls/credentials.h"
#include "coordinator/access/access_rules.h"
#include "coordinator/access/hidden_secrets.h"

namespace jettyfleet {
namespace {

constexpr char kMountAssertion[] = "AssertPathIsMountPoint";

void AddError(const absl::Status& status, FileDiagnostics* diagnostics) {
  if (!status.ok()) diagnostics->errors.emplace_back(status.message());
}

void CheckClusterFile(absl::string_view bytes, FileDiagnostics* diagnostics) {
  const auto parsed = ParseDescription(bytes, diagnostics->file);
  AddError(parsed.status(), diagnostics);
  if (!parsed.ok()) return;
  if (HasHiddenSecret(*parsed)) diagnostics->errors.push_back(diagnostics->file + ": " + kHiddenSecretProblem);
  for (const std::string& warning : WarningsOnDescription(bytes, diagnostics->file))
    diagnostics->warnings.push_back(warning);
}

void CheckAccessFile(absl::string_view bytes, FileDiagnostics* diagnostics) {
  AddError(ParseAccessRules(bytes, diagnostics->file).status(), diagnostics);
}

void WarnOfUnusualCoordinator(const ConfValues& values, FileDiagnostics* diagnostics) {
  const auto found = values.find("coordinator");
  if (found == values.end()) return;
  if (absl::c_all_of(found->second.items, [](const std::string& item) { return CheckHostAndPort(item).ok(); })) return;
  diagnostics->Warn(found->second.line, "'coordinator' is not HOST:PORT, such as ops-01:7411");
}

void CheckAgentFile(absl::string_view bytes, FileDiagnostics* diagnostics) {
  const ConfValues values = ReadConf(bytes, AgentConfKeys(), diagnostics);
  WarnOfUnusualCoordinator(values, diagnostics);
  if (!diagnostics->errors.empty()) return;
  const auto require = [&](const char* key) {
    if (!ConfText(values, key).empty()) return;
    diagnostics->Error(values.contains(key) ? values.at(key).line : 1, absl::StrCat("'", key, "' must be set"));
  };
  require("node");
  if (ConfText(values, "kind") != "lb") require("cluster");
}

void CheckCoordinatorFile(absl::string_view bytes, FileDiagnostics* diagnostics) {
  const ConfValues values = ReadConf(bytes, CoordinatorConfKeys(), diagnostics);
  const auto is_set = [&values](const char* key) { return !ConfText(values, key).empty(); };
  if (is_set("page") && is_set("page-certificate") != is_set("page-key")) {
    diagnostics->Error(values.at(is_set("page-key") ? "page-key" : "page-certificate").line,
                       "'page-certificate' and 'page-key' must be set together");
  }
  if (ConfText(values, "insecure") == "true" && !IsLoopback(ConfText(values, "listen"))) {
    diagnostics->Error(values.at("insecure").line, "'insecure' requires a loopback address in 'listen'");
  }
}

void CheckClientFile(absl::string_view bytes, FileDiagnostics* diagnostics) {
  WarnOfUnusualCoordinator(ReadConf(bytes, ClientConfKeys(), diagnostics), diagnostics);
}

void CheckNotifyFile(absl::string_view bytes, FileDiagnostics* diagnostics) { ReadNotifyConf(bytes, diagnostics); }

// systemd reads this file. It ignores a misspelled key, and takes quotes and a comment as part of the path.
void CheckStandbyFile(absl::string_view bytes, FileDiagnostics* diagnostics) {
  if (absl::StrContains(bytes, '\0') || absl::StrContains(bytes, "\xc2\xa0")) {
    return diagnostics->Error(1, "systemd may misread this file; save it as UTF-8, without non-breaking spaces");
  }
  bool has_assertion = false;
  for (const ConfSection& section : SplitConf(bytes, diagnostics)) {
    for (const ConfEntry& entry : section.entries) {
      if (section.name != "Unit" || entry.key != kMountAssertion) {
        diagnostics->Warn(entry.line, "this systemd setting was not checked");
        continue;
      }
      // An empty value resets the assertions above it.
      has_assertion = !entry.text.empty();
      if (has_assertion && (entry.text.find_first_of("/%") != 0 ||
                            WithoutConfComment(entry.text, CommentStart::kAnywhere) != entry.text)) {
        diagnostics->Error(
            entry.line, absl::StrCat("'", kMountAssertion, "' must be an absolute path, without quotes or a comment"));
      }
    }
  }
  if (!has_assertion) diagnostics->Error(1, absl::StrCat("'", kMountAssertion, "' must be set in [Unit]"));
}

constexpr FileKind kFileKinds[] = {
    {"cluster", kYamlLimitBytes, CheckClusterFile},
    {"access", kYamlLimitBytes, CheckAccessFile},
    {"agent", kDaemonConfLimitBytes, CheckAgentFile},
    {"coordinator", kDaemonConfLimitBytes, CheckCoordinatorFile},
    {"client", kClientConfLimitBytes, CheckClientFile},
    {"notify", kNotifyConfLimitBytes, CheckNotifyFile},
    {"os-update", kDaemonConfLimitBytes, CheckOsUpdateConf},
    {"standby", kDaemonConfLimitBytes, CheckStandbyFile},
};

// Returns the only kind of file that has this line's key, or an empty text.
std::string KindOfLine(absl::string_view line) {
  const std::size_t separator = line.find_first_of(":=");
  if (separator == line.npos) return "";
  const std::string name =
      absl::StrReplaceAll(line.substr(0, separator), {{"\"", ""}, {"'", ""}, {"{", ""}, {"export ", ""}});
  const absl::string_view key = absl::StripAsciiWhitespace(name);
  if (line[separator] == ':') {
    if (key == "cluster" || key == "resources") return "cluster";
    return key == "rules" || key == "groups" || key == "others" ? "access" : "";
  }
  if (key == "program" || key == "recipient") return "notify";
  if (key == kMountAssertion) return "standby";
  if (IsOsUpdateKey(key)) return "os-update";
  std::vector<std::string> kinds;
  if (FindConfKey(AgentConfKeys(), key) != nullptr) kinds.push_back("agent");
  if (FindConfKey(CoordinatorConfKeys(), key) != nullptr) kinds.push_back("coordinator");
  if (FindConfKey(ClientConfKeys(), key) != nullptr) kinds.push_back("client");
  return kinds.size() == 1 ? kinds.front() : "";
}

}  // namespace

absl::Span<const FileKind> FileKinds() { return kFileKinds; }

std::string DetectFileKind(absl::string_view path, absl::string_view bytes) {
  const absl::string_view name = path.substr(path.rfind('/') + 1);
  for (const FileKind& kind : kFileKinds) {
    const bool is_yaml = kind.check == CheckClusterFile || kind.check == CheckAccessFile;
    if (name == absl::StrCat(kind.name, is_yaml ? ".yaml" : ".conf")) return kind.name;
  }
  const std::string text = SavedText(bytes);
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (std::string kind = KindOfLine(line); !kind.empty()) return kind;
  }
  return "";
}

}  // namespace jettyfleet
