#include "agent/configuration/allowed_files.h"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <map>
#include <set>
#include <system_error>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/guarded/guarded_path.h"
#include "agent/inspect/jetty/jetty_facts.h"
#include "agent/inspect/unit/environment_file.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

constexpr absl::string_view kHarmless[] = {
    "Unit.Description",          "Unit.Documentation",       "Service.CPUQuota",
    "Service.CPUWeight",         "Service.Environment",      "Service.IOWeight",
    "Service.LimitCORE",         "Service.LimitFSIZE",       "Service.LimitMEMLOCK",
    "Service.LimitNOFILE",       "Service.LimitNPROC",       "Service.LimitSTACK",
    "Service.MemoryHigh",        "Service.MemoryLow",        "Service.MemoryMax",
    "Service.MemoryMin",         "Service.MemorySwapMax",    "Service.Nice",
    "Service.SuccessExitStatus", "Service.SyslogIdentifier", "Service.TasksMax",
    "Service.TimeoutStartSec",   "Service.TimeoutStopSec"};

// Read by the dynamic linker, by shells and by interpreters, which root may start for the unit.
constexpr absl::string_view kSteering[] = {"BASHOPTS", "BASH_ENV", "ENV", "GCONV_PATH", "IFS",        "PATH",
                                           "PERL5LIB", "PERL5OPT", "PS4", "PYTHONHOME", "PYTHONPATH", "SHELLOPTS"};

bool Steers(absl::string_view variable) {
  return absl::StartsWith(variable, "LD_") ||
         std::find(std::begin(kSteering), std::end(kSteering), variable) != std::end(kSteering);
}

// As far as it exists, with links resolved.
std::string Resolved(const std::string& path) {
  std::error_code error;
  const std::filesystem::path resolved = std::filesystem::weakly_canonical(path, error);
  return error ? path : resolved.string();
}

bool IsAtOrBelow(const std::string& path, const std::string& folder) {
  return !folder.empty() && (path == folder || absl::StartsWith(path, absl::StrCat(folder, "/")));
}

absl::Status NotAllowed(absl::string_view what) { return absl::FailedPreconditionError(what); }

// What systemd reads as one line each, without comments. A carriage return and a NUL end a line as well, a comment
// never goes on in the next, and of two backslashes at the end the first escapes the second.
std::vector<std::string> LinesOf(absl::string_view text) {
  std::vector<std::string> lines;
  std::string line;
  const std::string one_end = absl::StrReplaceAll(text, {{"\r\n", "\n"}});
  for (const absl::string_view raw : absl::StrSplit(one_end, absl::ByAnyChar(absl::string_view("\n\r\0", 3)))) {
    const absl::string_view plain = absl::StripLeadingAsciiWhitespace(raw);
    if (absl::StartsWith(plain, "#") || absl::StartsWith(plain, ";")) continue;
    absl::StrAppend(&line, raw);
    const std::size_t backslashes = line.size() - (line.find_last_not_of('\\') + 1);
    if (backslashes % 2 == 1) {
      line.back() = ' ';
      continue;
    }
    lines.push_back(std::move(line));
    line.clear();
  }
  lines.push_back(std::move(line));
  return lines;
}

// Why a value of Environment= is not allowed; empty: it is. Quotes may stand within a name, and count as blanks too,
// since a program may take a value apart. A name that is escaped is not known here.
std::string SteeringIn(absl::string_view value) {
  for (const char* const quote : {" ", ""}) {
    const std::string plain = absl::StrReplaceAll(value, {{"\"", quote}, {"'", quote}});
    for (const absl::string_view word : absl::StrSplit(plain, absl::ByAnyChar(" \t"), absl::SkipWhitespace())) {
      const absl::string_view::size_type equals = word.find('=');
      if (equals == absl::string_view::npos) continue;
      const absl::string_view name = word.substr(0, equals);
      if (Steers(name)) return absl::StrCat(name, ", which affects programs that root starts");
      if (name.find_first_of("\\%") != absl::string_view::npos) return absl::StrCat(name, ", whose name is escaped");
    }
  }
  return "";
}

std::set<std::string> EnvironmentFilesOf(const UnitState& unit) {
  std::set<std::string> files;
  for (const v1::FileFact& file : unit.facts.environment_files()) files.insert(Resolved(file.path()));
  if (const std::string script = ScriptIn(unit.exec_start); !script.empty()) {
    for (const std::string& path : ScriptDefaults(script)) files.insert(Resolved(path));
  }
  return files;
}

// A configuration that was made from the node's own base has such a program too, so only other content counts.
bool ChangesRootProgram(const UnitState& unit, const std::string& path, const std::string& content) {
  const auto is_this_file = [&path](const std::string& program) { return Resolved(program) == path; };
  if (std::ranges::none_of(unit.root_programs, is_this_file)) return false;
  const absl::StatusOr<std::string> present = ReadSmallFile(path, content.size());
  return !present.ok() || *present != content;
}

// The folder in which an administrator puts drop-ins of a unit (without ".service").
std::string DropInFolder(const std::string& unit) { return absl::StrCat("/etc/systemd/system/", unit, ".service.d"); }

}  // namespace

absl::Status CheckEnvironmentFile(const std::string& path, const std::string& text) {
  std::vector<absl::string_view> lines = absl::StrSplit(text, absl::ByAnyChar("\n\r"));
  std::erase_if(lines, [](absl::string_view line) {
    line = absl::StripLeadingAsciiWhitespace(line);
    return absl::StartsWith(line, "#") || absl::StartsWith(line, ";");
  });
  std::map<std::string, std::string> variables;
  ReadEnvironmentFile(text, &variables);
  // Whether a comment that ends in a backslash goes on depends on systemd's version.
  ReadEnvironmentFile(absl::StrJoin(lines, "\n"), &variables);
  for (const auto& [name, value] : variables) {
    if (Steers(name))
      return NotAllowed(absl::StrCat(path, " sets ", name, ", which affects programs that root starts; remove it"));
  }
  return absl::OkStatus();
}

absl::Status CheckDropIn(const std::string& name, const std::string& text) {
  std::string section;
  for (const std::string& whole : LinesOf(text)) {
    const absl::string_view line = absl::StripAsciiWhitespace(whole);
    if (line.empty()) continue;
    if (line.front() == '[') {
      section = std::string(line.substr(1, line.find(']') - 1));
      continue;
    }
    const absl::string_view::size_type equals = line.find('=');
    const std::string key = absl::StrCat(section, ".", absl::StripAsciiWhitespace(line.substr(0, equals)));
    if (std::find(std::begin(kHarmless), std::end(kHarmless), key) == std::end(kHarmless)) {
      return NotAllowed(absl::StrCat("drop-in ", name, " sets ", key.substr(key.find('.') + 1),
                                     ", which a rollout may not change; set it on the node manually, or remove it"));
    }
    if (key != "Service.Environment") continue;
    if (const std::string steering = SteeringIn(line.substr(equals + 1)); !steering.empty()) {
      return NotAllowed(absl::StrCat("drop-in ", name, " sets ", steering, "; remove it"));
    }
  }
  return absl::OkStatus();
}

std::string ApplicationBase(const UnitState& unit) {
  const JettyLayout layout = LocateJetty({0, unit.working_directory, unit.environment, unit.exec_start});
  if (!layout.base.empty()) return layout.base;
  const auto tomcat = unit.environment.find("CATALINA_BASE");
  const std::string base(
      absl::StripSuffix(tomcat == unit.environment.end() ? unit.working_directory : tomcat->second, "/"));
  return absl::StartsWith(base, "/") && std::count(base.begin(), base.end(), '/') > 1 ? base : "";
}

absl::Status CheckAllowed(const UnitState& unit, const std::string& target, const v1::ConfigurationSet& set,
                          const std::vector<std::string>& below) {
  const std::string folder = Resolved(target);
  if (std::any_of(below.begin(), below.end(),
                  [&](const std::string& own) { return IsAtOrBelow(folder, Resolved(own)); })) {
    return absl::OkStatus();
  }
  const std::string name = unit.unit.substr(0, unit.unit.rfind(".service"));
  const std::string template_name = absl::StrCat(name.substr(0, name.find('@')), "@");
  if (target == DropInFolder(name) || (absl::StrContains(name, '@') && target == DropInFolder(template_name))) {
    if (set.verbatim()) return absl::OkStatus();
    for (const v1::ConfigurationFile& file : set.files()) {
      if (absl::Status harmless = CheckDropIn(file.path(), file.content()); !harmless.ok()) return harmless;
    }
    return absl::OkStatus();
  }
  const std::string allow = absl::StrCat("; to allow this path, add 'configuration-below = \"", target,
                                         "\"' to /etc/jettyfleet/agent.conf on this node and restart jettyfleet-agent");
  if (unit.user.empty() || unit.user == "root" || unit.user == "0") {
    return NotAllowed(
        absl::StrCat(unit.unit, " starts as root on this node, so root would execute the contents of ", target, allow));
  }
  const std::string base = ApplicationBase(unit);
  const std::set<std::string> environment = EnvironmentFilesOf(unit);
  std::vector<std::string> places = {Resolved(base)};
  // Debian's base has its folders elsewhere, and an administrator's links to them. Jetty's user can make links too.
  for (const char* const part : {"etc", "modules", "resources", "start.d", "webapps"}) {
    const std::string path = absl::StrCat(base, "/", part);
    if (IsAdministratorsAlone(path)) places.push_back(Resolved(path));
  }
  for (const v1::ConfigurationFile& file : set.files()) {
    const std::string path = Resolved(absl::StrCat(folder, "/", file.path()));
    if (!set.verbatim() && ChangesRootProgram(unit, path, file.content())) {
      return NotAllowed(absl::StrCat(unit.unit, " runs ", path, " as root, so a rollout may not change it", allow));
    }
    if (environment.contains(path)) {
      if (set.verbatim()) continue;
      if (absl::Status variables = CheckEnvironmentFile(path, file.content()); !variables.ok()) return variables;
      continue;
    }
    const bool is_jettys =
        !base.empty() && std::any_of(places.begin(), places.end(),
                                     [&path](const std::string& place) { return IsAtOrBelow(path, place); });
    if (is_jettys) continue;
    return NotAllowed(absl::StrCat(path, " is neither in the base directory of ", unit.unit, " (",
                                   base.empty() ? "the unit sets no jetty.base, JETTY_BASE or WorkingDirectory" : base,
                                   ") nor one of its environment files", allow));
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
