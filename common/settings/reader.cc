#include "common/settings/reader.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace jettyfleet {
namespace {

using Form = ConfKey::Form;
using Items = std::vector<std::string>;

constexpr char kNoValue[] = "has no value; set one, or remove the line";
constexpr char kUnexpanded[] =
    "contains an unexpanded variable; replace it with its value, or write $${ for a literal ${";

CommentStart CommentStartOf(Form form) {
  if (form == Form::kPassword) return CommentStart::kNowhere;
  if (form == Form::kForeignText) return CommentStart::kBetweenSpaces;
  return form == Form::kText || form == Form::kAddressList ? CommentStart::kAfterSpace : CommentStart::kAnywhere;
}

bool IsFreeForm(Form form) { return form == Form::kPassword || form == Form::kForeignText; }

bool BeginsWithQuote(absl::string_view text) { return text.find_first_of("\"'") == 0; }

Items SplitHosts(const Items& items) {
  Items hosts;
  for (const std::string& item : items) {
    // gRPC's own address lists contain commas.
    const bool is_grpc_list = absl::StartsWith(item, "ipv4:") || absl::StartsWith(item, "ipv6:");
    const Items parts = absl::StrSplit(item, absl::ByAnyChar(is_grpc_list ? " \t" : ", \t"), absl::SkipEmpty());
    hosts.insert(hosts.end(), parts.begin(), parts.end());
  }
  return hosts;
}

bool HasListSyntax(absl::string_view text, Form form) {
  if (form == Form::kList || form == Form::kHostList) return true;
  if (form != Form::kSingle && form != Form::kAddressList) return false;
  if (absl::StartsWith(text, "[") && absl::EndsWith(text, "]")) return true;
  if (form == Form::kSingle) return BeginsWithQuote(text) || absl::EndsWith(text, ",");
  return BeginsWithQuote(text) && text.back() == text.front() && !absl::StrContains(text, '<');
}

absl::StatusOr<Items> SplitValue(const ConfEntry& entry, Form form) {
  const absl::string_view text = WithoutConfComment(entry.text, CommentStartOf(form));
  if (HasListSyntax(text, form)) {
    const absl::StatusOr<Items> items = SplitConfList(text);
    if (!items.ok()) return items;
    if (form == Form::kSingle && items->size() > 1) return absl::InvalidArgumentError("takes only one value");
    return form == Form::kHostList ? SplitHosts(*items) : *items;
  }
  if (const std::optional<std::string> quoted = QuotedConfValue(entry.text)) return Items{*quoted};
  if (!IsFreeForm(form) && BeginsWithQuote(text) && text.find(text.front(), 1) == text.npos) {
    return absl::InvalidArgumentError("has an unclosed quote");
  }
  return Items{std::string(text)};
}

absl::StatusOr<std::string> CheckItem(const std::string& item, const ConfKey& key) {
  if (IsFreeForm(key.form)) return item;
  if (absl::StrContains(item, "{{") && key.form != Form::kText) return absl::InvalidArgumentError(kUnexpanded);
  for (const char* const quote : {"“", "”", "„", "‘", "’"}) {
    if (absl::StartsWith(item, quote)) return absl::InvalidArgumentError("has curly quotes; use straight quotes");
  }
  if (key.check == nullptr) return item;
  return key.check(item);
}

// Replaces each "$${" with "${". A token may contain what looks like a variable, so that is tolerated.
std::string WithoutEscapes(const std::string& item, const ConfEntry& entry, Form form, FileDiagnostics* diagnostics) {
  if (IsFreeForm(form)) return item;
  const bool has_braces = form == Form::kText && absl::StrContains(item, "{{");
  if (has_braces || absl::StrContains(absl::StrReplaceAll(item, {{"$${", ""}}), "${")) {
    diagnostics->Tolerate(entry.line, absl::StrCat("'", entry.key, "' ", kUnexpanded));
  }
  return absl::StrReplaceAll(item, {{"$${", "${"}});
}

absl::StatusOr<Items> ReadValue(const ConfEntry& entry, const ConfKey& key, FileDiagnostics* diagnostics) {
  absl::StatusOr<Items> items = SplitValue(entry, key.form);
  if (!items.ok()) return items;
  std::erase(*items, "");
  const bool may_be_empty =
      key.empty == ConfKey::Empty::kAllowed || (key.empty != ConfKey::Empty::kRefused && BeginsWithQuote(entry.text));
  if (items->empty() && !may_be_empty) {
    if (key.empty != ConfKey::Empty::kBetterQuoted) return absl::InvalidArgumentError(kNoValue);
    diagnostics->Tolerate(entry.line, absl::StrCat("'", key.name, "' ", kNoValue));
  }
  Items valid;
  for (const std::string& item : *items) {
    const absl::StatusOr<std::string> checked = CheckItem(WithoutEscapes(item, entry, key.form, diagnostics), key);
    if (checked.ok()) {
      valid.push_back(*checked);
    } else if (key.form == Form::kList && key.repeat == ConfKey::Repeat::kAdds) {
      // Each item of such a list allows something, so leaving one out is safe.
      diagnostics->Tolerate(entry.line, absl::StrCat("'", key.name, "' ", checked.status().message()));
    } else {
      return checked.status();
    }
  }
  return valid;
}

// Appending a line to a file without a final newline joins two settings, as in "state = /srv/fleetdebug = true".
bool HoldsSecondSetting(const ConfEntry& entry, Form form, absl::Span<const ConfKey> keys) {
  if (IsFreeForm(form) || QuotedConfValue(entry.text).has_value()) return false;
  const absl::string_view text = WithoutConfComment(entry.text, CommentStartOf(form));
  // Paths, URLs and labels may contain an equals sign, but not with a space before it.
  return absl::c_any_of(keys,
                        [text](const ConfKey& key) { return absl::StrContains(text, absl::StrCat(key.name, " =")); });
}

void WarnOfAmbiguousComment(const ConfEntry& entry, Form form, FileDiagnostics* diagnostics) {
  if (!IsFreeForm(form) || QuotedConfValue(entry.text).has_value()) return;
  if (!absl::StrContains(entry.text, " #") && !absl::StrContains(entry.text, "\t#")) return;
  const bool is_kept = WithoutConfComment(entry.text, CommentStartOf(form)) == entry.text;
  diagnostics->Warn(entry.line,
                    absl::StrCat("'#' is read as ", is_kept ? "part of the value" : "the start of a comment",
                                 "; put the value in quotes to show where it ends"));
}

void AddValue(const ConfKey& key, const ConfValue& value, ConfValues* values, FileDiagnostics* diagnostics) {
  ConfValue& first = values->try_emplace(std::string(key.name), value).first->second;
  if (first.items == value.items) return;
  if (key.repeat == ConfKey::Repeat::kAdds) {
    first.items.insert(first.items.end(), value.items.begin(), value.items.end());
    return;
  }
  const std::string message =
      absl::StrCat("'", key.name, "' is already set on line ", first.line, "; remove one of the two lines",
                   key.form == Form::kHostList ? ", or list both values on one line" : "");
  if (key.repeat != ConfKey::Repeat::kReplaces) return diagnostics->Error(value.line, message);
  diagnostics->Tolerate(value.line, message);
  first = value;
}

}  // namespace

std::string UnknownKeyMessage(const ConfEntry& entry, absl::Span<const ConfKey> keys) {
  // A token that was wrapped onto a line of its own looks like a key if it ends with base64 padding.
  const bool may_be_secret = entry.text.empty() || entry.text == "=" || absl::c_any_of(entry.key, absl::ascii_isdigit);
  const auto name = [](std::string* out, const ConfKey& key) { absl::StrAppend(out, key.name); };
  return absl::StrCat("unknown key", may_be_secret ? "" : absl::StrCat(" '", entry.key, "'"), "; valid keys are ",
                      absl::StrJoin(keys, ", ", name));
}

ConfValues ReadConfEntries(absl::Span<const ConfEntry> entries, absl::Span<const ConfKey> keys,
                           FileDiagnostics* diagnostics) {
  ConfValues values;
  for (const ConfEntry& entry : entries) {
    const ConfKey* const key = FindConfKey(keys, entry.key);
    if (key == nullptr) {
      diagnostics->Error(entry.line, UnknownKeyMessage(entry, keys));
    } else if (HoldsSecondSetting(entry, key->form, keys)) {
      diagnostics->Error(entry.line, "this line contains two settings; put each on its own line");
    } else if (const absl::StatusOr<Items> items = ReadValue(entry, *key, diagnostics); !items.ok()) {
      diagnostics->Error(entry.line, absl::StrCat("'", key->name, "' ", items.status().message()));
    } else {
      WarnOfAmbiguousComment(entry, key->form, diagnostics);
      AddValue(*key, {entry.line, *items}, &values, diagnostics);
    }
  }
  return values;
}

ConfValues ReadConf(absl::string_view bytes, absl::Span<const ConfKey> keys, FileDiagnostics* diagnostics) {
  const std::vector<ConfSection> sections = SplitConf(bytes, diagnostics);
  if (sections.size() > 1)
    diagnostics->Error(sections[1].line, "sections are not allowed in this file; remove the line");
  return ReadConfEntries(sections.front().entries, keys, diagnostics);
}

std::string ConfText(const ConfValues& values, const std::string& key) {
  const auto found = values.find(key);
  return found == values.end() ? "" : absl::StrJoin(found->second.items, ", ");
}

const ConfKey* FindConfKey(absl::Span<const ConfKey> keys, absl::string_view name) {
  const auto found = absl::c_find_if(keys, [name](const ConfKey& key) { return key.name == name; });
  return found == keys.end() ? nullptr : &*found;
}

}  // namespace jettyfleet
