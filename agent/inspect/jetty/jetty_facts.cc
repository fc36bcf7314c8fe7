#include "agent/inspect/jetty/jetty_facts.h"

#include <limits.h>
#include <stdlib.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "agent/guarded/credentials.h"
#include "agent/guarded/guarded_path.h"
#include "agent/inspect/jetty/release_paths.h"
#include "agent/inspect/jetty/session_stores.h"
#include "agent/inspect/jetty/start_files.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxXml = 1 << 20;
constexpr std::size_t kMaxHotrod = 64 << 10;
constexpr std::size_t kMaxStatus = 1 << 20;

std::string FolderOf(const std::string& path) { return path.substr(0, path.rfind('/')); }

// Adds it with links resolved if it is there; `directory`: only a directory. Also to `administrators` where it is
// one's.
void AddExisting(const std::string& path, bool directory, std::vector<std::string>* paths,
                 std::set<std::string>* administrators = nullptr) {
  char resolved[PATH_MAX];
  std::error_code ignored;
  if (path.empty() || realpath(path.c_str(), resolved) == nullptr) return;
  if (directory && !std::filesystem::is_directory(resolved, ignored)) return;
  if (std::find(paths->begin(), paths->end(), resolved) == paths->end()) paths->push_back(resolved);
  if (administrators != nullptr && IsAdministratorsAlone(path)) administrators->insert(resolved);
}

// What lies below another of them is seen with that one.
void DropNested(std::vector<std::string>* paths) {
  const std::vector<std::string> all = *paths;
  const auto nested = [&all](const std::string& path) {
    return std::any_of(all.begin(), all.end(),
                       [&path](const std::string& other) { return absl::StartsWith(path, absl::StrCat(other, "/")); });
  };
  paths->erase(std::remove_if(paths->begin(), paths->end(), nested), paths->end());
}

class FactsReader {
 public:
  FactsReader(const UnitState& unit, const std::string& defaults)
      : unit_(unit),
        defaults_(defaults),
        layout_(LocateJetty({unit.main_pid, unit.working_directory, unit.environment, unit.exec_start}, "/proc",
                            defaults)) {}

  JettyFacts Run() {
    // Named by the unit, and so by an administrator.
    AddEnvironmentFiles();
    facts_.user = User();
    const FileRights rights(facts_.user);
    if (!rights.status().ok()) {
      facts_.runtime.set_error(std::string(rights.status().message()));
      AddError(rights.status().message());
      facts_.sessions.set_store("unknown");
      return std::move(facts_);
    }
    facts_.runtime = ReadRuntime(layout_);
    if (layout_.standalone == v1::ANSWER_NO) AddPlacesOfOtherServer();
    if (layout_.base.empty()) {
      facts_.sessions.set_error(absl::StrCat("Jetty's configuration was not found: ", layout_.error));
      facts_.sessions.set_store("unknown");
      return std::move(facts_);
    }
    const StartConfiguration start =
        layout_.is_resolved ? ReadResolvedStart(layout_.home, layout_.base, layout_.arguments)
                            : ReadStartFiles(layout_.home, layout_.base, layout_.arguments, layout_.system_properties);
    AddError(start.error);
    for (const auto& [name, value] : start.arguments.properties) {
      lookup_.properties[name] = ExpandProperties(value, start.arguments.properties);
    }
    lookup_.environment = layout_.environment;
    AddPlaces();
    AddSessions(start);
    return std::move(facts_);
  }

 private:
  void AddError(absl::string_view error) {
    v1::SessionConfigurationFact& sessions = facts_.sessions;
    if (!error.empty()) sessions.set_error(absl::StrCat(sessions.error(), sessions.error().empty() ? "" : "; ", error));
  }

  Credentials User() const {
    constexpr uint32_t kNobody = 65534;
    absl::StatusOr<Credentials> user = absl::NotFoundError("not looked for");
    if (!layout_.process.empty()) {
      const absl::StatusOr<std::string> status = ReadSmallFile(absl::StrCat(layout_.process, "/status"), kMaxStatus);
      user = status.ok() ? ParseCredentials(*status) : absl::StatusOr<Credentials>(status.status());
    } else {
      // Jetty's own script may be started by root, and starts Jetty as this one.
      const auto named = layout_.environment.find("JETTY_USER");
      const bool by_script = unit_.user.empty() && named != layout_.environment.end();
      user = CredentialsOf(by_script ? named->second : unit_.user, unit_.group);
    }
    return user.ok() ? *std::move(user) : Credentials{kNobody, kNobody, {}};
  }

  std::string Property(const std::string& name) const {
    const auto found = lookup_.properties.find(name);
    return found == lookup_.properties.end() ? "" : found->second;
  }
  std::string Below(const std::string& name) const { return absl::StrCat(layout_.base, "/", name); }

  void AddEnvironmentFiles() {
    for (const v1::FileFact& file : unit_.facts.environment_files()) {
      AddExisting(file.path(), false, &facts_.configuration_roots, &facts_.administrators);
    }
    const std::string script = ScriptIn(unit_.exec_start);
    if (script.empty()) return;
    for (const std::string& path : ScriptDefaults(script, defaults_)) {
      AddExisting(path, false, &facts_.configuration_roots, &facts_.administrators);
    }
  }

  // As jetty-deploy.xml says it: a path of its own, or one below the base.
  std::vector<std::string> Webapps() const {
    // Jetty 12.1 takes a list (deployment-scanner.mod).
    std::vector<std::string> listed = absl::StrSplit(Property("jetty.deploy.webappsDir"), ',', absl::SkipWhitespace());
    for (std::string& one : listed) one = Absolute(std::string(absl::StripAsciiWhitespace(one)), layout_.base);
    if (!listed.empty()) return listed;
    std::string path = Property("jetty.deploy.monitoredPath");
    for (const char* const name : {"jetty.deploy.monitoredDir", "jetty.deploy.monitoredDirName"}) {
      if (path.empty()) path = Property(name);
    }
    return {Absolute(path.empty() ? "webapps" : path, layout_.base)};
  }

  void AddPlacesOfOtherServer() {
    facts_.release_paths = FindReleasePaths(layout_);
    lookup_.properties = layout_.system_properties;
    AddTransientPaths();
    if (layout_.tomcat_base.empty()) return;
    // The process names this directory, so it is never read with root's rights.
    AddExisting(layout_.tomcat_base + "/conf", true, &facts_.configuration_roots);
    for (const char* const name : {"/logs", "/work"}) {
      AddExisting(layout_.tomcat_base + name, true, &facts_.writable_paths);
    }
  }

  void AddTransientPaths() {
    const std::string& directory = layout_.working_directory.empty() ? layout_.base : layout_.working_directory;
    const auto add = [&](const std::map<std::string, std::string>& values, const char* name) {
      if (values.contains(name)) AddExisting(Absolute(values.at(name), directory), false, &facts_.transient_paths);
    };
    for (const char* const name : {"java.io.tmpdir", "jetty.pid", "jetty.state"}) {
      add(lookup_.properties, name);
      add(layout_.system_properties, name);
    }
    for (const char* const name : {"JETTY_PID", "JETTY_STATE", "JETTY_START_LOG"}) add(layout_.environment, name);
    if (!layout_.base.empty()) AddExisting(Below("tmp"), true, &facts_.transient_paths);
  }

  void AddDeployments() {
    for (const std::string& directory : Webapps()) {
      AddExisting(directory, true, &facts_.archive_roots, &facts_.administrators);
    }
    facts_.deployment_directories = facts_.archive_roots;
    for (const std::string& directory : facts_.deployment_directories) {
      for (std::string& file : FilesWithExtension(directory, {".xml", ".properties"})) {
        facts_.descriptors.push_back(std::move(file));
      }
    }
    // A product that bundles Jetty, such as Solr, has no deployment directory.
    if (facts_.archive_roots.empty()) facts_.release_paths = FindReleasePaths(layout_);
  }

  void AddPlaces() {
    std::error_code ignored;
    facts_.base = std::filesystem::canonical(layout_.base, ignored).string();
    AddDeployments();
    AddTransientPaths();
    // Drivers and libraries that are added to Jetty's own.
    AddExisting(Below("lib/ext"), true, &facts_.archive_roots, &facts_.administrators);
    for (const char* const name : {"start.ini", "start.d", "etc", "modules", "resources"}) {
      AddExisting(Below(name), false, &facts_.configuration_roots, &facts_.administrators);
    }
    const std::string environments = Property("jetty.deploy.environmentsDir");
    AddExisting(Absolute(environments.empty() ? "environments" : environments, layout_.base), true,
                &facts_.configuration_roots, &facts_.administrators);
    DropNested(&facts_.configuration_roots);
    std::vector<std::string>& writable = facts_.writable_paths;
    AddExisting(Below("logs"), true, &writable);
    // By this name, wherever it leads: it is known by it.
    if (std::filesystem::is_directory(Below("work"), ignored)) writable.push_back(Below("work"));
    for (const char* const name : {"jetty.requestlog.dir", "jetty.logging.dir", "jetty.console-capture.dir"}) {
      AddExisting(Absolute(Property(name), layout_.base), true, &writable);
    }
    if (const std::string log = Property("jetty.requestlog.filePath"); !log.empty()) {
      AddExisting(FolderOf(Absolute(log, layout_.base)), true, &writable);
    }
    if (const std::string state = Property("jetty.state"); !state.empty()) {
      AddExisting(FolderOf(Absolute(state, layout_.working_directory)), true, &writable);
    }
  }

  void AddSessions(const StartConfiguration& start) {
    SessionSettings evidence;
    evidence.modules = start.arguments.modules.in_order();
    evidence.properties = lookup_.properties;
    evidence.environment = layout_.environment;
    evidence.working_directory = layout_.working_directory.empty() ? layout_.base : layout_.working_directory;
    for (const std::string& file : start.xml_files) {
      const absl::StatusOr<std::string> text = ReadSmallFile(file, kMaxXml);
      if (!text.ok()) {
        AddError(text.status().message());
        continue;
      }
      absl::StatusOr<JettyXml> xml = ReadJettyXml(*text, lookup_);
      if (xml.ok()) {
        evidence.xml.push_back(*std::move(xml));
      } else {
        AddError(absl::StrCat(file, ": ", xml.status().message()));
      }
    }
    DeployedCookies deployed = ReadDeployedCookies(Webapps(), Descriptor(start), lookup_);
    AddError(deployed.error);
    for (JettyXml& xml : deployed.context_xml) {
      // An application's own context has no say in the server's worker name.
      xml.worker_name.reset();
      evidence.xml.push_back(std::move(xml));
    }
    evidence.hotrod_servers = HotrodServers();
    SessionStores stores = JudgeSessions(evidence);
    const std::string earlier = facts_.sessions.error();
    facts_.sessions = std::move(stores.fact);
    AddError(earlier);
    facts_.sessions.set_cookie(deployed.names);
    facts_.session_store_directory = std::move(stores.directory);
    facts_.stores = std::move(stores.stores);
  }

  // What each application's web.xml is laid over.
  std::string Descriptor(const StartConfiguration& start) const {
    const std::string named = Property("jetty.deploy.defaultsDescriptorPath");
    if (!named.empty()) return Absolute(named, layout_.base);
    // Jetty 12 has one for each environment, and deploys to the newest unless an application names another.
    for (const char* const environment : {"ee11", "ee10", "ee9", "ee8"}) {
      if (start.arguments.modules.Has(absl::StrCat(environment, "-deploy"))) {
        return absl::StrCat(layout_.home, "/etc/webdefault-", environment, ".xml");
      }
    }
    return absl::StrCat(layout_.home, "/etc/webdefault.xml");
  }

  std::string HotrodServers() {
    const std::string path = Below("resources/hotrod-client.properties");
    const absl::StatusOr<std::string> text = ReadSmallFile(path, kMaxHotrod);
    if (!text.ok()) {
      if (!absl::IsNotFound(text.status())) AddError(text.status().message());
      return "";
    }
    std::map<std::string, std::string> properties;
    if (const absl::Status read = ReadPropertiesFile(*text, &properties); !read.ok()) {
      AddError(absl::StrCat(path, ": ", read.message()));
    }
    return properties["infinispan.client.hotrod.server_list"];
  }

  const UnitState& unit_;
  const std::string defaults_;
  const JettyLayout layout_;
  XmlLookup lookup_;
  JettyFacts facts_;
};

}  // namespace

JettyFacts ReadJetty(const UnitState& unit, const std::string& defaults) { return FactsReader(unit, defaults).Run(); }

}  // namespace jettyfleet
