#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/inspect/jetty/jetty_facts.h"
#include "agent/inspect/unit/environment_file.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxProcFile = 1 << 20;
constexpr int kMaxChildDepth = 3;
constexpr int kMaxChildren = 64;
constexpr char kStartClass[] = "org.eclipse.jetty.start.Main";
constexpr char kServerClass[] = "org.eclipse.jetty.xml.XmlConfiguration";
constexpr std::size_t kMaxDefaults = 1 << 20;

std::string WithoutSlashes(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

std::string AbsoluteWithoutSlashes(const std::string& path, const std::string& directory) {
  if (path.empty() || path.front() == '/' || directory.empty()) return WithoutSlashes(path);
  return WithoutSlashes(path == "." ? directory : absl::StrCat(directory, "/", path));
}

// Links resolved; as it is where that fails.
std::string Resolved(const std::string& path) {
  char resolved[PATH_MAX];
  return realpath(path.c_str(), resolved) != nullptr ? resolved : path;
}

std::string ReadLink(const std::string& path) {
  char target[PATH_MAX];
  const ssize_t size = readlink(path.c_str(), target, sizeof target);
  return size <= 0 ? "" : std::string(target, static_cast<std::size_t>(size));
}

bool IsJava(absl::string_view program) {
  absl::ConsumeSuffix(&program, " (deleted)");
  return program == "java" || absl::EndsWith(program, "/java");
}

// Of /proc/PID/cmdline and environ.
std::vector<std::string> SplitAtZeros(absl::string_view text) {
  absl::ConsumeSuffix(&text, absl::string_view("\0", 1));
  if (text.empty()) return {};
  return absl::StrSplit(text, '\0');
}

std::map<std::string, std::string> EnvironmentOf(absl::string_view text) {
  std::map<std::string, std::string> environment;
  for (const std::string& entry : SplitAtZeros(text)) {
    const std::size_t equals = entry.find('=');
    if (equals != std::string::npos) environment.emplace(entry.substr(0, equals), entry.substr(equals + 1));
  }
  return environment;
}

// Jetty calls it start.jar, and Debian jetty9-start.jar. A quickstart.jar is somebody's application.
bool IsStartJar(absl::string_view path) {
  return absl::ConsumeSuffix(&path, "start.jar") && (path.empty() || !absl::ascii_isalnum(path.back()));
}

std::vector<std::string> ClassPathOf(const std::vector<std::string>& argv, const JettyLayout& layout) {
  std::string path;
  for (std::size_t i = 1; i < argv.size(); ++i) {
    const std::string& option = argv[i - 1];
    if (option == "-jar") return {argv[i]};
    if (!path.empty()) continue;
    for (const char* const name : {"-cp", "-classpath", "--class-path", "--module-path"}) {
      if (option == name) path = argv[i];
      if (absl::string_view value = argv[i]; absl::ConsumePrefix(&value, absl::StrCat(name, "="))) {
        path = std::string(value);
      }
    }
  }
  if (path.empty() && layout.environment.contains("CLASSPATH")) path = layout.environment.at("CLASSPATH");
  return absl::StrSplit(path, ':', absl::SkipEmpty());
}

// The JVM's command line. Without start.jar in it only -D settings can be told.
void TakeCommand(const std::vector<std::string>& argv, JettyLayout* layout) {
  layout->class_path = ClassPathOf(argv, *layout);
  for (std::size_t i = 1; i < argv.size(); ++i) {
    absl::string_view argument = argv[i];
    layout->names_jetty_start |= absl::StrContains(argument, "jetty-start") && argv[i - 1] == "-jar";
    const bool is_jar = argument == "-jar" && i + 1 < argv.size() && IsStartJar(argv[i + 1]);
    // As a module of Java's: "org.eclipse.jetty.xml/org.eclipse.jetty.xml.XmlConfiguration".
    layout->is_resolved = absl::EndsWith(argument, kServerClass);
    if (is_jar || argument == kStartClass || layout->is_resolved) {
      layout->names_jetty_start = true;
      if (is_jar && layout->home.empty())
        layout->home = ParentDirectory(AbsoluteWithoutSlashes(argv[i + 1], layout->working_directory));
      layout->arguments.assign(argv.begin() + static_cast<std::ptrdiff_t>(i + (is_jar ? 2 : 1)), argv.end());
      break;
    }
    if (!absl::ConsumePrefix(&argument, "-D")) continue;
    const std::pair<std::string, std::string> property = absl::StrSplit(argument, absl::MaxSplits('=', 1));
    layout->system_properties[property.first] = property.second;
  }
}

// jetty.home=... and jetty.base=..., as -D or behind start.jar.
std::string Told(const std::string& name, const JettyLayout& layout) {
  if (const auto found = layout.system_properties.find(name); found != layout.system_properties.end()) {
    return found->second;
  }
  for (const std::string& argument : layout.arguments) {
    absl::string_view value = argument;
    absl::ConsumePrefix(&value, "-D");
    if (absl::ConsumePrefix(&value, absl::StrCat(name, "="))) return std::string(value);
  }
  return "";
}

std::string Variable(const std::string& name, const JettyLayout& layout) {
  const auto found = layout.environment.find(name);
  return found == layout.environment.end() ? "" : found->second;
}

// `default_base`: what start.jar would take, which does not look at the environment; empty without one.
void FindDirectories(const std::string& default_base, JettyLayout* layout) {
  if (const std::string told = Told("jetty.home", *layout); !told.empty()) layout->home = told;
  if (layout->home.empty()) layout->home = Variable("JETTY_HOME", *layout);
  layout->home = AbsoluteWithoutSlashes(layout->home, layout->working_directory);
  layout->base = Told("jetty.base", *layout);
  if (layout->base.empty()) layout->base = default_base;
  if (layout->base.empty()) layout->base = Variable("JETTY_BASE", *layout);
  if (layout->base.empty()) layout->base = layout->home;
  layout->base = AbsoluteWithoutSlashes(layout->base, layout->working_directory);
  if (layout->home.empty()) layout->home = layout->base;
  if (layout->base.empty() || layout->base.front() != '/') {
    layout->error = "neither the unit's command line nor its environment (JETTY_BASE, JETTY_HOME) sets jetty.base";
    layout->home.clear();
    layout->base.clear();
  }
}

// The process itself, or the first below it that is Java.
std::optional<std::string> FindJava(const std::string& proc, const std::string& pid, int depth, int* seen) {
  const std::string directory = absl::StrCat(proc, "/", pid);
  if (++*seen > kMaxChildren) return std::nullopt;
  if (IsJava(ReadLink(absl::StrCat(directory, "/exe")))) return directory;
  if (depth >= kMaxChildDepth) return std::nullopt;
  const absl::StatusOr<std::string> children =
      ReadSmallFile(absl::StrCat(directory, "/task/", pid, "/children"), kMaxProcFile);
  if (!children.ok()) return std::nullopt;
  for (const absl::string_view child : absl::StrSplit(*children, ' ', absl::SkipWhitespace())) {
    uint32_t number = 0;
    if (!absl::SimpleAtoi(child, &number)) continue;
    if (std::optional<std::string> java = FindJava(proc, absl::StrCat(number), depth + 1, seen); java.has_value()) {
      return java;
    }
  }
  return std::nullopt;
}

JettyLayout OfProcess(const JettyStart& start, const std::string& proc) {
  JettyLayout layout;
  int seen = 0;
  const std::string main = absl::StrCat(start.main_pid);
  const std::optional<std::string> process = FindJava(proc, main, 0, &seen);
  if (!process.has_value()) {
    layout.error = ReadLink(absl::StrCat(proc, "/", main, "/exe")).empty()
                       ? absl::StrCat("the unit's main process ", main, " cannot be inspected: ", std::strerror(errno))
                       : absl::StrCat("neither the unit's main process ", main, " nor any of its children is java");
    return layout;
  }
  layout.process = *process;
  layout.java = ReadLink(absl::StrCat(*process, "/exe"));
  layout.working_directory = ReadLink(absl::StrCat(*process, "/cwd"));
  const absl::StatusOr<std::string> command = ReadSmallFile(absl::StrCat(*process, "/cmdline"), kMaxProcFile);
  const absl::StatusOr<std::string> environment = ReadSmallFile(absl::StrCat(*process, "/environ"), kMaxProcFile);
  if (!command.ok() || !environment.ok()) {
    layout.error = std::string((command.ok() ? environment.status() : command.status()).message());
    return layout;
  }
  layout.running = v1::ANSWER_YES;
  layout.environment = EnvironmentOf(*environment);
  TakeCommand(SplitAtZeros(*command), &layout);
  // start.jar, which told the home, takes the current directory for its base.
  FindDirectories(layout.home.empty() ? "" : layout.working_directory, &layout);
  return layout;
}

// As `which` in the unit's PATH would.
std::string FindInPath(const std::string& path) {
  for (const absl::string_view directory : absl::StrSplit(path, ':', absl::SkipEmpty())) {
    const std::string program = absl::StrCat(directory, "/java");
    if (access(program.c_str(), X_OK) == 0) return program;
  }
  return "";
}

// As the shell takes its assignments, some with "export" ahead; what it would compute stays as it is written.
void TakeDefaults(const std::string& script, const std::string& defaults, JettyLayout* layout) {
  for (const std::string& path : ScriptDefaults(script, defaults)) {
    const absl::StatusOr<std::string> text = ReadSmallFile(path, kMaxDefaults);
    if (!text.ok()) continue;
    std::string assignments;
    for (absl::string_view line : absl::StrSplit(*text, '\n')) {
      const absl::string_view word = absl::StripLeadingAsciiWhitespace(line);
      if (absl::StartsWith(word, "export ")) line = word.substr(7);
      absl::StrAppend(&assignments, line, "\n");
    }
    ReadEnvironmentFile(assignments, &layout->environment);
  }
}

JettyLayout OfStart(const JettyStart& start, const std::string& defaults) {
  JettyLayout layout;
  layout.running = v1::ANSWER_NO;
  layout.environment = start.environment;
  const std::string script = ScriptIn(start.exec_start);
  if (!script.empty()) TakeDefaults(script, defaults, &layout);
  layout.working_directory = WithoutSlashes(start.working_directory);
  const bool is_java = !start.exec_start.empty() && IsJava(start.exec_start[0]);
  if (is_java) {
    layout.java = start.exec_start[0];
    TakeCommand(start.exec_start, &layout);
  } else {
    // jetty.sh: the words of these two come before and behind start.jar.
    const std::string command = absl::StrCat("java ", Variable("JAVA_OPTIONS", layout));
    TakeCommand(absl::StrSplit(command, ' ', absl::SkipWhitespace()), &layout);
    layout.arguments = absl::StrSplit(Variable("JETTY_ARGS", layout), ' ', absl::SkipWhitespace());
    layout.java = Variable("JAVA", layout);
    // What a script starts is unknown until it runs.
    layout.class_path.clear();
  }
  if (layout.java.empty() && !Variable("JAVA_HOME", layout).empty()) {
    layout.java = absl::StrCat(WithoutSlashes(Variable("JAVA_HOME", layout)), "/bin/java");
  }
  if (layout.java.empty()) {
    const std::string path = Variable("PATH", layout);
    layout.java = FindInPath(path.empty() ? "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" : path);
  }
  layout.java = Resolved(layout.java);
  FindDirectories(is_java && !layout.home.empty() ? layout.working_directory : "", &layout);
  // jetty.sh lies in bin below its home.
  const bool needs_home = !layout.error.empty() || Variable("JETTY_HOME", layout).empty();
  if (needs_home && absl::EndsWith(script, "/bin/jetty.sh")) {
    layout.error.clear();
    layout.home = ParentDirectory(ParentDirectory(script));
    layout.base.clear();
    FindDirectories("", &layout);
  }
  return layout;
}

// A Jetty whose base was not found stays unknown. The answer is no only if the command shows what runs instead.
v1::Answer IsStandalone(const JettyLayout& layout) {
  if (!layout.base.empty()) return v1::ANSWER_YES;
  if (!layout.tomcat_base.empty()) return v1::ANSWER_NO;
  if (layout.names_jetty_start || layout.class_path.empty()) return v1::ANSWER_UNSPECIFIED;
  for (const std::string& entry : layout.class_path) {
    // The command of a stopped unit still has its variables.
    if (IsStartJar(entry) || absl::StrContains(entry, '$')) return v1::ANSWER_UNSPECIFIED;
  }
  return v1::ANSWER_NO;
}

}  // namespace

std::string ParentDirectory(absl::string_view path) {
  const std::size_t slash = path.rfind('/');
  return slash == absl::string_view::npos ? "" : std::string(path.substr(0, slash));
}

std::string ScriptIn(const std::vector<std::string>& exec_start) {
  for (std::size_t i = 0; i < exec_start.size() && i < 2; ++i) {
    if (absl::EndsWith(exec_start[i], "/jetty.sh")) return exec_start[i];
    // Debian's old package, and links in /etc/init.d.
    if (absl::StartsWith(exec_start[i], "/etc/init.d/jetty")) return exec_start[i];
  }
  return "";
}

std::vector<std::string> ScriptDefaults(const std::string& script, const std::string& defaults) {
  absl::string_view name = script;
  name.remove_prefix(name.rfind('/') + 1);
  absl::ConsumeSuffix(&name, ".sh");
  return {absl::StrCat(defaults, "/", name), absl::StrCat(defaults, "/", name, "9")};
}

JettyLayout LocateJetty(const JettyStart& start, const std::string& proc, const std::string& defaults) {
  JettyLayout layout = start.main_pid != 0 ? OfProcess(start, proc) : OfStart(start, defaults);
  const std::string tomcat = start.main_pid != 0 ? Told("catalina.base", layout) : Variable("CATALINA_BASE", layout);
  if (layout.base.empty()) layout.tomcat_base = AbsoluteWithoutSlashes(tomcat, layout.working_directory);
  layout.standalone = IsStandalone(layout);
  return layout;
}

}  // namespace jettyfleet
