#include "coordinator/notify/recipients.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/file.h"
#include "common/run_command.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostRecipients = 32;
constexpr const char* kSeverities[] = {"detail", "info", "warning", "critical"};
constexpr char kUsualSeverity[] = "info";
// They are about single nodes, which people are not told of.
constexpr const char* kOfNodes[] = {"alertmanager", "icinga"};

bool IsName(absl::string_view text) {
  return !text.empty() && text.size() <= 63 && std::all_of(text.begin(), text.end(), [](char byte) {
    return absl::ascii_isalnum(static_cast<unsigned char>(byte)) || byte == '-' || byte == '_';
  });
}

int Rank(absl::string_view severity) {
  const auto found = std::find(std::begin(kSeverities), std::end(kSeverities), severity);
  return static_cast<int>(found - std::begin(kSeverities));
}

absl::string_view Unquoted(absl::string_view value) {
  if (value.size() >= 2 && (value.front() == '"' || value.front() == '\'') && value.front() == value.back()) {
    return value.substr(1, value.size() - 2);
  }
  return value;
}

// What is wrong; empty: nothing.
std::string Take(absl::string_view line, Recipient* recipient) {
  const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(line, absl::MaxSplits('=', 1));
  const std::string key(absl::StripAsciiWhitespace(parts.first));
  const std::string value(Unquoted(absl::StripAsciiWhitespace(parts.second)));
  if (!absl::StrContains(line, '=') || !IsName(key)) return "must be [NAME] or KEY = VALUE";
  if (key == "program") {
    recipient->program = value;
  } else if (key == "recipient") {
    recipient->recipient = value;
  } else if (key != "at-least") {
    if (!recipient->options.emplace(key, value).second) return absl::StrCat(key, " is given twice");
  } else if (Rank(value) == static_cast<int>(std::size(kSeverities))) {
    return "at-least must be detail, info, warning or critical";
  } else {
    recipient->at_least = value;
  }
  return "";
}

constexpr std::size_t kMostOutput = 16 << 10;
constexpr std::size_t kMostRemembered = 2000;
constexpr std::size_t kMostRememberedBytes = 1 << 20;

// What a program says, a line each, of those behind one recipient that have the notice although others do not.
constexpr absl::string_view kHad = "had: ";

std::vector<std::string> Environment(const Recipient& recipient, const v1::Notice& notice, const std::string& had) {
  std::vector<std::string> variables = {absl::StrCat("JETTYFLEET_KIND=", notice.kind()),
                                        absl::StrCat("JETTYFLEET_SEVERITY=", notice.severity()),
                                        absl::StrCat("JETTYFLEET_CLUSTER=", notice.cluster()),
                                        absl::StrCat("JETTYFLEET_OPERATION=", notice.operation()),
                                        absl::StrCat("JETTYFLEET_TEXT=", notice.text()),
                                        absl::StrCat("JETTYFLEET_WHO=", notice.who()),
                                        absl::StrCat("JETTYFLEET_WHY=", notice.why()),
                                        absl::StrCat("JETTYFLEET_FLEET=", notice.fleet()),
                                        absl::StrCat("JETTYFLEET_HOST=", notice.host()),
                                        absl::StrCat("JETTYFLEET_HAD=", had),
                                        absl::StrCat("JETTYFLEET_RECIPIENT=", recipient.recipient)};
  for (const auto& [key, value] : recipient.options) {
    variables.push_back(
        absl::StrCat("JETTYFLEET_OPTION_", absl::AsciiStrToUpper(absl::StrReplaceAll(key, {{"-", "_"}})), "=", value));
  }
  return variables;
}

// The ids of what a recipient has had, oldest first; "ID WHO" where it is known of one behind it only.
class Had {
 public:
  explicit Had(std::string path) : path_(std::move(path)) {
    const absl::StatusOr<std::string> text = ReadSmallFile(path_, kMostRememberedBytes);
    if (text.ok()) ids_ = absl::StrSplit(*text, '\n', absl::SkipEmpty());
  }

  bool Has(const std::string& id) const { return std::find(ids_.begin(), ids_.end(), id) != ids_.end(); }

  // Those behind it that have had `id`, with spaces between.
  std::string PartlyHas(const std::string& id) const {
    std::vector<absl::string_view> who;
    for (absl::string_view line : ids_) {
      if (absl::ConsumePrefix(&line, absl::StrCat(id, " "))) who.push_back(line);
    }
    return absl::StrJoin(who, " ");
  }

  absl::Status Add(const std::string& id) {
    ids_.push_back(id);
    if (ids_.size() > kMostRemembered) ids_.erase(ids_.begin(), ids_.end() - kMostRemembered);
    return ReplaceFile(path_, absl::StrCat(absl::StrJoin(ids_, "\n"), "\n"));
  }

 private:
  const std::string path_;
  std::vector<std::string> ids_;
};

// Why it could not be told; empty: it was.
std::string Call(const Recipient& recipient, const v1::Notice& notice, const std::string& json,
                 const TellSettings& settings, Had* had) {
  const bool shipped = recipient.program.find('/') == std::string::npos;
  const std::string program = shipped ? absl::StrCat(settings.programs, "/", recipient.program) : recipient.program;
  const CommandOutput called = RunCommand({program}, settings.longest, kMostOutput,
                                          {json, Environment(recipient, notice, had->PartlyHas(notice.id()))});
  if (!called.status.ok()) return std::string(called.status.message());
  if (called.exit_code == 0) return "";
  for (absl::string_view line : absl::StrSplit(called.out, '\n')) {
    if (absl::ConsumePrefix(&line, kHad)) had->Add(absl::StrCat(notice.id(), " ", line)).IgnoreError();
  }
  return absl::StrCat(program, " failed with exit code ", called.exit_code, ": ",
                      OneLine(called.err.empty() ? called.out : called.err));
}

}  // namespace

absl::StatusOr<std::vector<Recipient>> ParseRecipients(absl::string_view saved) {
  const std::string text = SavedText(saved);
  std::vector<Recipient> recipients;
  int number = 0;
  for (const absl::string_view raw : absl::StrSplit(text, '\n')) {
    ++number;
    const absl::string_view line = absl::StripAsciiWhitespace(raw);
    if (line.empty() || line[0] == '#' || line[0] == ';') continue;
    const auto wrong = [number](absl::string_view what) {
      return absl::InvalidArgumentError(absl::StrCat("line ", number, ": ", what));
    };
    if (line.front() != '[') {
      if (recipients.empty()) return wrong("must come after a [NAME]");
      if (const std::string problem = Take(line, &recipients.back()); !problem.empty()) return wrong(problem);
      continue;
    }
    const std::string name(absl::StripSuffix(line.substr(1), "]"));
    if (line.back() != ']' || !IsName(name))
      return wrong("a name must have 1 to 63 letters, digits, '-' and '_', in brackets");
    const bool known =
        std::any_of(recipients.begin(), recipients.end(), [&name](const auto& one) { return one.name == name; });
    if (known) return wrong(absl::StrCat("[", name, "] is defined twice"));
    if (recipients.size() == kMostRecipients) return wrong(absl::StrCat("more than ", kMostRecipients, " recipients"));
    recipients.push_back({.name = name});
  }
  for (Recipient& one : recipients) {
    if (one.program.empty()) return absl::InvalidArgumentError(absl::StrCat("[", one.name, "] has no 'program'"));
    const bool of_nodes = std::find(std::begin(kOfNodes), std::end(kOfNodes), one.program) != std::end(kOfNodes);
    if (one.at_least.empty()) one.at_least = of_nodes ? kSeverities[0] : kUsualSeverity;
  }
  return recipients;
}

bool Wants(const Recipient& recipient, const std::string& severity) {
  return Rank(severity) >= Rank(recipient.at_least);
}

v1::NoticeAnswer Tell(const std::vector<Recipient>& recipients, const v1::Notice& notice,
                      const TellSettings& settings) {
  v1::NoticeAnswer answer;
  std::string json;
  if (!google::protobuf::util::MessageToJsonString(notice, &json).ok()) {
    answer.set_error("the notice cannot be converted to JSON");
    return answer;
  }
  for (const Recipient& recipient : recipients) {
    if (notice.kind() != "test" && !Wants(recipient, notice.severity())) continue;
    v1::NoticeResult& result = *answer.add_results();
    result.set_recipient(recipient.name);
    Had had(absl::StrCat(settings.state, "/", recipient.name));
    if (!had.Has(notice.id())) {
      result.set_error(Call(recipient, notice, json, settings, &had));
      // Told all the same: it is told again only if it has to be told again to others, too.
      if (result.error().empty()) had.Add(notice.id()).IgnoreError();
    }
    result.set_told(result.error().empty());
  }
  return answer;
}

}  // namespace jettyfleet
