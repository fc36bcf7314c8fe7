#include "agent/configuration/preview.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <pugixml.hpp>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/guarded/credentials.h"
#include "agent/inspect/jetty/jetty_facts.h"
#include "common/file.h"
#include "common/run_command.h"
#include "common/secrets/mask_secrets.h"
#include "common/text.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kLongestTry = absl::Seconds(30);
constexpr std::size_t kMostOutput = 1 << 20;
constexpr std::size_t kMostOptions = 200;
constexpr std::size_t kMostVariables = 1 << 20;
// Where Java may write meanwhile; nothing of it stays.
constexpr char kScratch[] = "/dev/shm";
// Of these the check would have effects: files, programs, memory that others need.
constexpr absl::string_view kNotTried[] = {"-Xlog",
                                           "-Xrun",
                                           "-Xshare:dump",
                                           "-XX:On",
                                           "-XX:StartFlightRecording",
                                           "-XX:FlightRecorderOptions",
                                           "-XX:ArchiveClassesAtExit",
                                           "-XX:SharedArchiveFile",
                                           "-XX:+AutoCreateSharedArchive",
                                           "-XX:AllocateHeapAt",
                                           "-XX:LogFile",
                                           "-XX:+LogVMOutput"};
constexpr absl::string_view kOptionVariables[] = {"JAVA_OPTIONS", "JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"};

absl::Status Refusal(absl::string_view what) { return absl::FailedPreconditionError(what); }

std::size_t LineAt(absl::string_view text, std::ptrdiff_t offset) {
  const std::size_t end = std::min(text.size(), static_cast<std::size_t>(std::max<std::ptrdiff_t>(offset, 0)));
  return 1 + static_cast<std::size_t>(std::count(text.begin(), text.begin() + static_cast<std::ptrdiff_t>(end), '\n'));
}

// Java says what is wrong in a line beside these.
constexpr absl::string_view kSaysNothing[] = {"Error: Could not create the Java Virtual Machine",
                                              "Error: A fatal exception has occurred",
                                              "Error occurred during initialization of VM"};

// What a program says first of an error. Java's own line comes first of all, Jetty's last.
std::string Complaint(const CommandOutput& ran) {
  std::string first;
  std::string last;
  bool is_javas = false;
  for (const std::string* const text : {&ran.out, &ran.err}) {
    for (const absl::string_view raw : absl::StrSplit(*text, '\n', absl::SkipWhitespace())) {
      const absl::string_view line = absl::StripAsciiWhitespace(raw);
      const bool is_empty = std::any_of(std::begin(kSaysNothing), std::end(kSaysNothing),
                                        [line](absl::string_view words) { return absl::StartsWith(line, words); });
      is_javas = is_javas || is_empty;
      if (is_empty || absl::StrContains(line, "warning")) continue;
      const bool tells = absl::StrContains(line, "ERROR") || absl::StrContains(line, "Error") ||
                         absl::StrContains(line, "Exception") || absl::StrContains(line, "Invalid");
      if (tells) return OneLine(MaskNumbering().Apply(MaskValue(line)));
      if (first.empty()) first = std::string(line);
      last = std::string(line);
    }
  }
  return OneLine(MaskNumbering().Apply(MaskValue(is_javas ? first : last)));
}

absl::Status LayOut(const v1::ConfigurationSet& set, const std::vector<std::string>& gone, const std::string& folder) {
  std::error_code error;
  for (const v1::ConfigurationFile& file : set.files()) {
    const std::filesystem::path path = std::filesystem::path(folder) / file.path();
    std::filesystem::create_directories(path.parent_path(), error);
    if (error) return absl::UnavailableError(absl::StrCat(path.string(), ": ", error.message()));
    if (absl::Status written = WriteNewFile(path.string(), file.content(), 0644); !written.ok()) return written;
  }
  for (const std::string& path : gone) {
    const std::filesystem::path cover = std::filesystem::path(folder) / path;
    std::filesystem::create_directories(cover.parent_path(), error);
    // To an overlay this says that there is no such file. Where it may not be made, the file is there, and does no
    // harm.
    mknod(cover.c_str(), S_IFCHR, makedev(0, 0));
  }
  return absl::OkStatus();
}

// Whether Jetty reads anything of `target` by its start files.
bool BelongsToBase(const JettyLayout& layout, const std::string& target) {
  std::error_code error;
  const std::string base = std::filesystem::weakly_canonical(layout.base, error).string();
  const std::string folder = std::filesystem::weakly_canonical(target, error).string();
  if (base.empty() || folder.empty()) return false;
  if (folder == base || absl::StartsWith(folder, base + "/") || absl::StartsWith(base, folder + "/")) return true;
  return std::filesystem::weakly_canonical(layout.base + "/start.d", error).string() == folder + "/start.d" ||
         std::filesystem::weakly_canonical(layout.base + "/start.ini", error).string() == folder + "/start.ini";
}

void RemoveLeftOnes(const std::string& above) {
  std::error_code error;
  const auto old = std::filesystem::file_time_type::clock::now() - std::chrono::hours(1);
  std::vector<std::filesystem::path> left;
  for (std::filesystem::directory_iterator entry(above, error), end; !error && entry != end; entry.increment(error)) {
    if (std::error_code gone; entry->last_write_time(gone) < old && !gone) left.push_back(entry->path());
  }
  for (const std::filesystem::path& path : left) std::filesystem::remove_all(path, error);
}

}  // namespace

std::vector<std::string> JavaOptionsIn(const v1::ConfigurationSet& set) {
  std::vector<std::string> options;
  const auto add = [&options](absl::string_view word) {
    const bool has_effects = std::any_of(std::begin(kNotTried), std::end(kNotTried),
                                         [word](absl::string_view begin) { return absl::StartsWith(word, begin); });
    if (absl::StartsWith(word, "-X") && !has_effects && options.size() < kMostOptions) options.emplace_back(word);
  };
  for (const v1::ConfigurationFile& file : set.files()) {
    for (const absl::string_view raw : absl::StrSplit(file.content(), '\n')) {
      const absl::string_view line = absl::StripAsciiWhitespace(raw);
      // Jetty takes each line of an .ini file as one argument. Elsewhere, such a line may continue a variable's value.
      const bool begins_with_option = absl::StartsWith(line, "-X");
      if (begins_with_option && absl::EndsWith(file.path(), ".ini")) {
        add(line);
        continue;
      }
      const bool names_options =
          !absl::StartsWith(line, "#") &&
          std::any_of(std::begin(kOptionVariables), std::end(kOptionVariables),
                      [line](absl::string_view name) { return absl::StrContains(line, absl::StrCat(name, "=")); });
      if (!names_options && !begins_with_option) continue;
      const std::string plain =
          absl::StrReplaceAll(absl::StripSuffix(line, "\\"), {{"\"", " "}, {"'", " "}, {"=-X", "= -X"}});
      for (const absl::string_view word : absl::StrSplit(plain, ' ', absl::SkipWhitespace())) add(word);
    }
  }
  return options;
}

absl::Status CheckXmlFiles(const v1::ConfigurationSet& set) {
  for (const v1::ConfigurationFile& file : set.files()) {
    if (!absl::EndsWithIgnoreCase(file.path(), ".xml")) continue;
    pugi::xml_document document;
    const pugi::xml_parse_result read = document.load_buffer(file.content().data(), file.content().size());
    if (read) continue;
    return Refusal(absl::StrCat(file.path(), ", line ", LineAt(file.content(), read.offset),
                                ": this is not valid XML: ", absl::AsciiStrToLower(read.description())));
  }
  return absl::OkStatus();
}

std::vector<std::string> JavaTrial(const std::string& java, const std::vector<std::string>& options) {
  std::vector<std::string> argv = {java};
  argv.insert(argv.end(), options.begin(), options.end());
  // Of several alike the last one counts. Otherwise Java would fill the whole heap, beside the one that serves.
  argv.insert(argv.end(), {"-XX:-AlwaysPreTouch", "-XX:-UseLargePages"});
  // This collector takes the heap's first size from the host in any case (seen with Java 17).
  if (std::find(options.begin(), options.end(), "-XX:+UseZGC") != options.end()) argv.emplace_back("-Xms16m");
  argv.emplace_back("-version");
  return argv;
}

std::vector<std::string> JettyTrial(const JettyLayout& layout) {
  std::vector<std::string> argv = {layout.java, "-Xmx128m", "-XX:+UseSerialGC"};
  for (const auto& [name, value] : layout.system_properties) {
    // The running one has this port.
    if (absl::StartsWith(name, "com.sun.management.")) continue;
    argv.push_back(absl::StrCat("-D", name, "=", value));
  }
  argv.push_back(absl::StrCat("-Djava.io.tmpdir=", kScratch));
  argv.insert(argv.end(), {"-jar", absl::StrCat(layout.home, "/start.jar"), absl::StrCat("jetty.home=", layout.home),
                           absl::StrCat("jetty.base=", layout.base)});
  std::vector<std::string> arguments = layout.arguments;
  if (layout.is_resolved) {  // what start.jar has made of the files, and not what it is given
    const auto given = layout.environment.find("JETTY_ARGS");
    arguments.clear();
    if (given != layout.environment.end()) arguments = absl::StrSplit(given->second, ' ', absl::SkipWhitespace());
  }
  for (const std::string& argument : arguments) {
    const bool is_left_out = absl::StartsWith(argument, "jetty.home=") || absl::StartsWith(argument, "jetty.base=") ||
                             absl::StartsWith(argument, "--start-log-file");  // Jetty would complain there, not to us
    if (!is_left_out) argv.push_back(argument);
  }
  argv.push_back("--dry-run");
  return argv;
}

std::string VariablesForTrial(const std::map<std::string, std::string>& environment) {
  std::string variables;
  for (const auto& [name, value] : environment) {
    // With these every Java here would open the running one's ports, and write its files.
    if (absl::EndsWith(name, "JAVA_OPTIONS") || name == "JAVA_TOOL_OPTIONS") continue;
    absl::StrAppend(&variables, name, "=", value, absl::string_view("\0", 1));
  }
  return variables;
}

absl::StatusOr<ScratchFolder> ScratchFolder::Make(const std::string& above) {
  if (absl::Status made = MakeDirectory(above); !made.ok()) return made;
  RemoveLeftOnes(above);
  std::string path = absl::StrCat(above, "/XXXXXX");
  // Jetty's user has to see through it what lies below.
  if (mkdtemp(path.data()) == nullptr || chmod(path.c_str(), 0755) < 0) {
    return absl::UnavailableError(absl::StrCat(path, ": ", std::strerror(errno)));
  }
  return ScratchFolder(std::move(path));
}

ScratchFolder::~ScratchFolder() {
  std::error_code ignored;
  if (!path_.empty()) std::filesystem::remove_all(path_, ignored);
}

absl::Status TryConfiguration(const UnitState& unit, const std::string& target, const v1::ConfigurationSet& set,
                              const std::vector<std::string>& gone, const PreviewOptions& options) {
  if (absl::Status xml = CheckXmlFiles(set); !xml.ok()) return xml;
  const JettyLayout layout = LocateJetty({unit.main_pid, unit.working_directory, unit.environment, unit.exec_start});
  if (layout.java.empty() || layout.home.empty()) return absl::OkStatus();
  const absl::StatusOr<ScratchFolder> folder = ScratchFolder::Make(options.folders);
  if (!folder.ok()) return folder.status();
  if (absl::Status laid_out = LayOut(set, gone, folder->path()); !laid_out.ok()) return laid_out;
  // Most units name no group. An empty value has to be a word of its own: behind "=" the next word is taken for it.
  const std::vector<std::string> begin = {
      options.program, "preview", "--files=" + folder->path(), "--target=" + target, "--user", unit.user, "--group",
      unit.group,      "--"};
  const CommandInput input = {VariablesForTrial(layout.environment), {}};
  const auto complaint_of = [&](const std::vector<std::string>& command) -> std::string {
    std::vector<std::string> argv = begin;
    argv.insert(argv.end(), command.begin(), command.end());
    const CommandOutput ran = RunCommand(argv, kLongestTry, kMostOutput, input);
    if (!ran.status.ok() || ran.exit_code == 0 || ran.exit_code == kNoPreview) return "";
    std::string complaint = Complaint(ran);
    // Of the trial, which may write nothing, and not of the configuration.
    return absl::StrContains(complaint, std::strerror(EROFS)) ? "" : complaint;
  };
  if (const std::vector<std::string> java = JavaOptionsIn(set); !java.empty()) {
    const std::string complaint = complaint_of(JavaTrial(layout.java, java));
    if (!complaint.empty()) return Refusal(absl::StrCat("java does not start with these options: ", complaint));
  }
  if (!BelongsToBase(layout, target)) return absl::OkStatus();
  const std::string complaint = complaint_of(JettyTrial(layout));
  return complaint.empty() ? absl::OkStatus()
                           : Refusal(absl::StrCat("Jetty would not start with this configuration: ", complaint));
}

namespace {

// What this process sees from here on: `files` over `target`, and nothing else that it could change but kScratch.
bool SeeFilesInPlace(const std::string& files, const std::string& target) {
  const auto escaped = [](const std::string& path) {
    return absl::StrReplaceAll(path, {{"\\", "\\\\"}, {":", "\\:"}, {",", "\\,"}});
  };
  const std::string layers = absl::StrCat("lowerdir=", escaped(files), ":", escaped(target));
  mount_attr read_only = {};
  read_only.attr_set = MOUNT_ATTR_RDONLY;
  return unshare(CLONE_NEWNS) == 0 && mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
         mount("overlay", target.c_str(), "overlay", MS_RDONLY, layers.c_str()) == 0 &&
         syscall(SYS_mount_setattr, -1, "/", AT_RECURSIVE, &read_only, sizeof read_only) == 0 &&
         mount("tmpfs", kScratch, "tmpfs", MS_NOSUID | MS_NODEV, "size=16m,mode=1777") == 0;
}

}  // namespace

int RunInPreview(const std::string& files, const std::string& target, const std::string& user, const std::string& group,
                 const std::vector<std::string>& argv) {
  const absl::StatusOr<std::string> variables = ReadDescriptor(STDIN_FILENO, "stdin", kMostVariables);
  std::vector<std::string> paths;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator entry(files, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->is_regular_file(error)) paths.push_back(entry->path().string().substr(files.size() + 1));
  }
  const UniqueFd today(open(target.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  // Where memory runs out the kernel ends this one, and not the Jetty that serves.
  std::ofstream("/proc/self/oom_score_adj") << 1000 << std::flush;
  if (!variables.ok() || !SeeFilesInPlace(files, target)) {
    std::cerr << "no preview: " << std::strerror(errno) << "\n";
    return kNoPreview;
  }
  const absl::StatusOr<Credentials> credentials = CredentialsOf(user, group);
  const absl::Status become = credentials.ok() ? TakeOn(*credentials) : credentials.status();
  if (!become.ok()) {
    std::cerr << become.message() << "\n";
    return kNoPreview;
  }
  // Jetty leaves out what it may not read, without a word. A file keeps its owner and mode when it is replaced.
  for (const std::string& path : paths) {
    if (faccessat(today.get(), path.c_str(), R_OK, AT_EACCESS) == 0 || errno == ENOENT) continue;
    std::cerr << "Error: user " << user << " may not read " << target << "/" << path << ": " << std::strerror(errno)
              << "\n";
    return 1;
  }
  // Jetty's own variables, only now that this process has no more rights than Jetty.
  const int failed = BecomeProgram(argv, absl::StrSplit(*variables, '\0', absl::SkipEmpty()));
  std::cerr << "cannot start " << argv[0] << ": " << std::strerror(failed) << "\n";
  return kNoPreview;
}

}  // namespace jettyfleet
