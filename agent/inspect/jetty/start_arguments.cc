#include "agent/inspect/jetty/start_files.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxText = 16 << 10;
constexpr std::size_t kMaxModules = 1000;
constexpr std::size_t kMaxProperties = 5000;
constexpr std::size_t kMaxNamedFiles = 500;
constexpr std::size_t kMaxIncluded = 64;
constexpr int kMaxDepth = 10;
constexpr int kMaxReplacements = 1000;

absl::Status TooMany(std::size_t most, absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("more than ", most, " ", what, "; is this Jetty's configuration?"));
}

absl::Status AddOnce(absl::string_view name, std::size_t most, absl::string_view what, NamesOnce* names) {
  if (names->size() >= most && !names->Has(name)) return TooMany(most, what);
  names->Add(name);
  return absl::OkStatus();
}

absl::Status AddModules(absl::string_view list, StartArguments* arguments) {
  for (const absl::string_view name : absl::StrSplit(list, ',')) {
    const absl::string_view module = absl::StripAsciiWhitespace(name);
    if (module.empty()) continue;
    if (absl::Status added = AddOnce(module, kMaxModules, "modules", &arguments->modules); !added.ok()) return added;
  }
  return absl::OkStatus();
}

absl::Status SetProperty(absl::string_view name, absl::string_view value, StartArguments* arguments) {
  const bool as_default = absl::ConsumeSuffix(&name, "?");
  const bool appended = !as_default && absl::ConsumeSuffix(&name, "+");
  std::map<std::string, std::string>& properties = arguments->properties;
  const bool is_new = properties.count(std::string(name)) == 0;
  if (is_new && properties.size() >= kMaxProperties) return TooMany(kMaxProperties, "properties");
  std::string& property = properties[std::string(name)];
  if (appended) {
    if (is_new) absl::ConsumePrefix(&value, ",");
    if (property.size() + value.size() > kMaxText) {
      return absl::InvalidArgumentError(absl::StrCat("property ", name.substr(0, 100), " would be longer than 16 KiB"));
    }
    absl::StrAppend(&property, value);
  } else if (is_new || !as_default) {
    property = std::string(value);
  }
  return absl::OkStatus();
}

bool ConsumeModules(absl::string_view* line) {
  // --modules since Jetty 12; --add-module and --add-to-start are commands that put a module into the base for good.
  for (const absl::string_view option : {"--module=", "--modules=", "--add-module=", "--add-modules="}) {
    if (absl::ConsumePrefix(line, option)) return true;
  }
  return false;
}

std::string Expand(absl::string_view text, const std::map<std::string, std::string>& properties,
                   std::vector<absl::string_view>* within, int* replacements) {
  std::string expanded;
  while (expanded.size() < kMaxText) {
    const std::size_t start = text.find("${");
    const std::size_t end = start == absl::string_view::npos ? start : text.find('}', start);
    absl::StrAppend(&expanded, text.substr(0, end == absl::string_view::npos ? end : start));
    if (end == absl::string_view::npos) break;
    const absl::string_view name = absl::StripAsciiWhitespace(text.substr(start + 2, end - start - 2));
    const auto property = properties.find(std::string(name));
    const bool loops = std::find(within->begin(), within->end(), name) != within->end();
    // Without a limit for all levels together, a few lines that repeat one another could keep us busy for years.
    if (property == properties.end() || loops || static_cast<int>(within->size()) >= kMaxDepth ||
        ++*replacements > kMaxReplacements) {
      absl::StrAppend(&expanded, text.substr(start, end + 1 - start));
    } else {
      within->push_back(property->first);
      absl::StrAppend(&expanded, Expand(property->second, properties, within, replacements));
      within->pop_back();
    }
    text.remove_prefix(end + 1);
  }
  if (expanded.size() > kMaxText) expanded.resize(kMaxText);
  return expanded;
}

absl::Status AddLine(absl::string_view line, StartArguments* arguments) {
  line = absl::StripAsciiWhitespace(line);
  if (line.size() > kMaxText) return absl::InvalidArgumentError("a line is longer than 16 KiB");
  if (line.empty() || line.front() == '#') return absl::OkStatus();
  if (ConsumeModules(&line)) return AddModules(line, arguments);
  if (absl::ConsumePrefix(&line, "--include-jetty-dir=")) {
    return AddOnce(line, kMaxIncluded, "included directories", &arguments->included_directories);
  }
  const bool of_the_jvm = absl::ConsumePrefix(&line, "-D");
  if (!of_the_jvm && line.front() == '-') return absl::OkStatus();
  const std::size_t equals = line.find('=');
  if (equals != absl::string_view::npos) {
    return SetProperty(line.substr(0, equals), line.substr(equals + 1), arguments);
  }
  if (of_the_jvm) return SetProperty(line, "", arguments);
  if (absl::EndsWithIgnoreCase(line, ".properties")) {
    return AddOnce(line, kMaxNamedFiles, ".properties files", &arguments->property_files);
  }
  if (!absl::EndsWithIgnoreCase(line, ".xml")) return absl::OkStatus();
  return AddOnce(line, kMaxNamedFiles, "XML files", &arguments->xml_files);
}

constexpr std::size_t kMostProperties = 5000;
constexpr std::size_t kLongestLine = 16 << 10;

bool IsBlank(char c) { return c == ' ' || c == '\t' || c == '\f'; }

absl::string_view WithoutBlanksAhead(absl::string_view text) {
  while (!text.empty() && IsBlank(text.front())) text.remove_prefix(1);
  return text;
}

// An odd number of them at the end goes on in the next line.
bool GoesOn(absl::string_view line) {
  std::size_t slashes = 0;
  while (slashes < line.size() && line[line.size() - 1 - slashes] == '\\') ++slashes;
  return slashes % 2 == 1;
}

std::string Unescaped(absl::string_view text) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      plain.push_back(text[i]);
      continue;
    }
    const char escaped = text[++i];
    std::string character;
    if (escaped == 'u' && absl::CUnescape(text.substr(i - 1, 6), &character)) {
      plain += character;
      i += 4;
    } else {
      const std::size_t known = absl::string_view("tnrf").find(escaped);
      plain.push_back(known == absl::string_view::npos ? escaped : "\t\n\r\f"[known]);
    }
  }
  return plain;
}

// Where the name ends: at a '=', ':' or blank that is not escaped.
std::size_t EndOfName(absl::string_view line) {
  std::size_t at = 0;
  while (at < line.size() && line[at] != '=' && line[at] != ':' && !IsBlank(line[at])) at += line[at] == '\\' ? 2 : 1;
  return at < line.size() ? at : line.size();
}

}  // namespace

absl::Status AddStartLine(absl::string_view line, absl::string_view origin, StartArguments* arguments) {
  const absl::Status added = AddLine(line, arguments);
  return added.ok() ? added : absl::InvalidArgumentError(absl::StrCat(origin, ": ", added.message()));
}

absl::Status AddStartText(absl::string_view text, absl::string_view origin, StartArguments* arguments) {
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (absl::Status status = AddStartLine(line, origin, arguments); !status.ok()) return status;
  }
  return absl::OkStatus();
}

std::string ExpandProperties(absl::string_view text, const std::map<std::string, std::string>& properties) {
  std::vector<absl::string_view> within;
  int replacements = 0;
  return Expand(text, properties, &within, &replacements);
}

ModuleFile ParseModuleFile(absl::string_view text) {
  ModuleFile module;
  std::string section;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line.front() == '#') continue;
    if (line.front() == '[' && line.back() == ']') {
      section = absl::AsciiStrToLower(line.substr(1, line.size() - 2));
    } else if (section == "depend" || section == "depends") {
      module.needs.emplace_back(line);
    } else if (section == "optional" || section == "after") {
      module.after.emplace_back(line);
    } else if (section == "before") {
      module.before.emplace_back(line);
    } else if (section == "provide" || section == "provides") {
      module.provides.emplace_back(line.substr(0, line.find('|')));
    } else if (section == "xml") {
      module.xml_files.emplace_back(line);
    } else if (section == "ini") {
      module.ini.emplace_back(line);
    }
  }
  return module;
}

absl::Status ReadPropertiesFile(absl::string_view text, std::map<std::string, std::string>* properties) {
  std::string line;
  bool goes_on = false;
  for (absl::string_view part : absl::StrSplit(text, absl::ByAnyChar("\r\n"))) {
    part = WithoutBlanksAhead(part);
    if (!goes_on && (part.empty() || part.front() == '#' || part.front() == '!')) continue;
    if (!goes_on) line.clear();
    goes_on = GoesOn(part);
    if (goes_on) part.remove_suffix(1);
    if (line.size() + part.size() > kLongestLine) {
      return absl::InvalidArgumentError("a property is longer than 16 KiB");
    }
    line.append(part.data(), part.size());
    if (goes_on) continue;
    const std::size_t end = EndOfName(line);
    absl::string_view value = WithoutBlanksAhead(absl::string_view(line).substr(end));
    if (!value.empty() && (value.front() == '=' || value.front() == ':')) value = WithoutBlanksAhead(value.substr(1));
    const std::string name = Unescaped(absl::string_view(line).substr(0, end));
    if (properties->size() >= kMostProperties && properties->count(name) == 0) {
      return absl::InvalidArgumentError("more than 5,000 properties");
    }
    (*properties)[name] = Unescaped(value);
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
