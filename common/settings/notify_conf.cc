#include "common/settings/notify_conf.h"

#include <cstddef>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "common/settings/reader.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxRecipients = 32;
constexpr std::size_t kMaxSectionEntries = 1000;
constexpr absl::string_view kSeverities[] = {"detail", "info", "warning", "critical"};

struct ShippedProgram {
  absl::string_view name;
  absl::string_view default_severity;
  absl::string_view options;
};

constexpr ShippedProgram kShippedPrograms[] = {
    {"chat", "info", "ca"},
    {"mail", "info", "relay from user password ca"},
    {"webhook", "info", "user password token ca"},
    {"alertmanager", "detail", "labels user password token ca"},
    {"icinga", "detail", "domain test-host user password token ca"},
};

absl::StatusOr<std::string> SeverityValue(const std::string& value) {
  if (absl::c_linear_search(kSeverities, value)) return value;
  return absl::InvalidArgumentError("must be detail, info, warning or critical");
}

absl::StatusOr<std::string> UrlValue(const std::string& value) {
  const bool is_http = absl::StartsWithIgnoreCase(value, "http://") || absl::StartsWithIgnoreCase(value, "https://");
  if (is_http && absl::c_none_of(absl::StripAsciiWhitespace(value), absl::ascii_isblank)) return value;
  return absl::InvalidArgumentError("must be a single http:// or https:// URL; use one section for each URL");
}

constexpr ConfKey kProgramKey = {.name = "program", .form = ConfKey::Form::kText};
constexpr ConfKey kSeverityKey = {.name = "at-least", .check = SeverityValue};

bool IsCommonKey(absl::string_view key) { return key == "program" || key == "recipient" || key == "at-least"; }

std::vector<absl::string_view> OptionsOf(const ShippedProgram& program) { return absl::StrSplit(program.options, ' '); }

// Options become environment variables, so their case does not matter, and '_' equals '-'.
std::string CanonicalOption(const std::string& key) {
  return absl::StrReplaceAll(absl::AsciiStrToLower(key), {{"_", "-"}});
}

ConfKey OptionKey(absl::string_view name, ConfKey::Form form) {
  return {
      .name = name, .form = name == "password" ? ConfKey::Form::kPassword : form, .empty = ConfKey::Empty::kAllowed};
}

std::vector<ConfKey> KeysOfShipped(const ShippedProgram& program, const ConfSection& section,
                                   FileDiagnostics* diagnostics) {
  constexpr ConfKey kAddresses = {
      .name = "recipient", .form = ConfKey::Form::kAddressList, .repeat = ConfKey::Repeat::kAdds};
  constexpr ConfKey kUrl = {.name = "recipient", .form = ConfKey::Form::kText, .check = UrlValue};
  std::vector<ConfKey> keys = {kProgramKey, program.name == "mail" ? kAddresses : kUrl, kSeverityKey};
  for (const absl::string_view option : OptionsOf(program)) {
    keys.push_back(OptionKey(option, option == "labels" ? ConfKey::Form::kList : ConfKey::Form::kText));
  }
  // A template may write the same keys into every section.
  for (const ConfEntry& entry : section.entries) {
    const auto uses_it = [&](const ShippedProgram& other) {
      return absl::c_linear_search(OptionsOf(other), entry.key);
    };
    if (FindConfKey(keys, entry.key) != nullptr) continue;
    if (absl::c_any_of(kShippedPrograms, uses_it)) {
      diagnostics->Warn(entry.line, absl::StrCat("the program ", program.name, " ignores '", entry.key, "'"));
    } else {
      diagnostics->Tolerate(entry.line, UnknownKeyMessage(entry, keys));
    }
    keys.push_back(OptionKey(entry.key, ConfKey::Form::kForeignText));
  }
  return keys;
}

std::vector<ConfKey> KeysOfSiteProgram(const ConfSection& section, FileDiagnostics* diagnostics) {
  std::vector<ConfKey> keys = {kProgramKey, kSeverityKey};
  for (const ConfEntry& entry : section.entries) {
    if (FindConfKey(keys, entry.key) == nullptr) keys.push_back(OptionKey(entry.key, ConfKey::Form::kForeignText));
    if (const std::string meant = CanonicalOption(entry.key); meant != entry.key) {
      diagnostics->Warn(entry.line,
                        absl::StrCat("'", entry.key,
                                     "' has no effect in jettyfleet and is only passed to your program; did you mean '",
                                     meant, "'?"));
    }
  }
  return keys;
}

const ShippedProgram* FindShipped(const ConfSection& section, FileDiagnostics* diagnostics) {
  FileDiagnostics reported_later;
  const ConfValues values = ReadConfEntries(section.entries, {kProgramKey}, &reported_later);
  const std::string name = ConfText(values, "program");
  for (const ShippedProgram& program : kShippedPrograms) {
    if (program.name == name) return &program;
  }
  if (!name.empty() && name.front() != '/') {
    diagnostics->Warn(values.at("program").line,
                      "'program' is not chat, mail, webhook, alertmanager, icinga or an absolute path");
  }
  return nullptr;
}

void RequireKey(const ConfSection& section, absl::string_view key, FileDiagnostics* diagnostics) {
  if (absl::c_any_of(section.entries, [key](const ConfEntry& entry) { return entry.key == key; })) return;
  diagnostics->Error(section.line, absl::StrCat("[", section.name, "] has no '", key, "'"));
}

Recipient ReadRecipient(ConfSection section, FileDiagnostics* diagnostics) {
  for (ConfEntry& entry : section.entries) {
    if (!IsCommonKey(CanonicalOption(entry.key))) entry.key = CanonicalOption(entry.key);
  }
  const ShippedProgram* const shipped = FindShipped(section, diagnostics);
  const std::vector<ConfKey> keys =
      shipped != nullptr ? KeysOfShipped(*shipped, section, diagnostics) : KeysOfSiteProgram(section, diagnostics);
  const ConfValues values = ReadConfEntries(section.entries, keys, diagnostics);
  RequireKey(section, "program", diagnostics);
  if (shipped != nullptr) RequireKey(section, "recipient", diagnostics);
  Recipient recipient{section.name, ConfText(values, "program"), ConfText(values, "recipient"),
                      ConfText(values, "at-least")};
  if (recipient.at_least.empty())
    recipient.at_least = std::string(shipped != nullptr ? shipped->default_severity : "info");
  for (const auto& [key, value] : values) {
    if (!IsCommonKey(key)) recipient.options[key] = ConfText(values, key);
  }
  if (!diagnostics->errors.empty()) recipient.error = diagnostics->errors.front();
  return recipient;
}

void CheckSections(const std::vector<ConfSection>& sections, FileDiagnostics* diagnostics) {
  for (const ConfEntry& entry : sections.front().entries)
    diagnostics->Error(entry.line, "a setting must come after a [NAME] line");
  std::map<std::string, int> lines;
  for (const ConfSection& section : sections) {
    if (section.name.empty()) continue;
    if (const auto [first, is_new] = lines.emplace(section.name, section.line); !is_new) {
      diagnostics->Error(section.line, absl::StrCat("[", section.name, "] is already defined on line ", first->second));
    }
    if (section.entries.size() > kMaxSectionEntries) {
      diagnostics->Error(section.line, absl::StrCat("the section has more than ", kMaxSectionEntries, " settings"));
    }
    if (lines.size() > kMaxRecipients) {
      return diagnostics->Error(section.line, absl::StrCat("the file has more than ", kMaxRecipients, " sections"));
    }
  }
}

}  // namespace

std::vector<Recipient> ReadNotifyConf(absl::string_view bytes, FileDiagnostics* diagnostics) {
  const std::vector<ConfSection> sections = SplitConf(bytes, diagnostics);
  CheckSections(sections, diagnostics);
  if (!diagnostics->errors.empty()) return {};
  std::vector<Recipient> recipients;
  for (std::size_t i = 1; i < sections.size(); ++i) {
    FileDiagnostics of_section{.file = diagnostics->file, .is_strict = diagnostics->is_strict};
    recipients.push_back(ReadRecipient(sections[i], &of_section));
    absl::c_move(of_section.errors, std::back_inserter(diagnostics->errors));
    absl::c_move(of_section.warnings, std::back_inserter(diagnostics->warnings));
  }
  return recipients;
}

int NotifySeverityRank(absl::string_view severity) {
  return static_cast<int>(absl::c_find(kSeverities, severity) - std::begin(kSeverities));
}

}  // namespace jettyfleet
