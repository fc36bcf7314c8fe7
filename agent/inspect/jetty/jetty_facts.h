// One unit's Jetty: where it is, and what it is.
#ifndef JETTYFLEET_AGENT_INSPECT_JETTY_JETTY_FACTS_H_
#define JETTYFLEET_AGENT_INSPECT_JETTY_JETTY_FACTS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "agent/guarded/credentials.h"
#include "agent/inspect/jetty/session_stores.h"
#include "agent/inspect/unit/unit_state.h"
#include "proto/inspection.pb.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Where a unit's Jetty is, and how it was or would be started.

// How the unit starts it, in case it does not run: parts of UnitState.
struct JettyStart {
  uint32_t main_pid = 0;  // 0: stopped
  std::string working_directory;
  std::map<std::string, std::string> environment;
  std::vector<std::string> exec_start;  // argv
};

struct JettyLayout {
  // Absolute, without a slash at the end. Empty: not found, and `error` says why.
  std::string home;
  std::string base;
  // The java program, links resolved; " (deleted)" at its end: the running one was replaced on disk. Empty: not found.
  std::string java;
  // What stands behind start.jar, and the -D settings of the JVM before it.
  std::vector<std::string> arguments;
  // It was started as jetty.sh of Jetty 10 and later does: by the command that start.jar made of its files, so that the
  // arguments are all that counts, with every property and XML file, and name no modules.
  bool is_resolved = false;
  std::map<std::string, std::string> system_properties;
  // These are the file behind -jar, or else the entries of the class path, as the command line has them.
  std::vector<std::string> class_path;
  // The command line names Jetty's own start code, even if it names no home.
  bool names_jetty_start = false;
  // This is Tomcat's catalina.base, and empty for every other application.
  std::string tomcat_base;
  // See RuntimeFact.standalone_jetty.
  v1::Answer standalone = v1::ANSWER_UNSPECIFIED;
  std::map<std::string, std::string> environment;
  // Relative paths that Java opens begin here.
  std::string working_directory;
  // Of a process that is Jetty's JVM; unset: there is a main process, but it could not be looked at.
  v1::Answer running = v1::ANSWER_UNSPECIFIED;
  // That process's directory in /proc; empty: there is none.
  std::string process;
  std::string error;
};

// "" where there is no slash.
std::string ParentDirectory(absl::string_view path);

// Reads the main process's command line, environment, program and directory from `proc` (or those of its first child
// that is java, where a script starts it), else what the unit says: JETTY_HOME, JETTY_BASE, JAVA, JAVA_HOME,
// JETTY_ARGS, JAVA_OPTIONS and the command itself, as Jetty's own jetty.sh takes them; where it is jetty.sh, with what
// that reads from `defaults`.
JettyLayout LocateJetty(const JettyStart& start, const std::string& proc = "/proc",
                        const std::string& defaults = "/etc/default");

// jetty.sh or a copy under another name, as the command or behind a shell; empty: it is none.
std::string ScriptIn(const std::vector<std::string>& exec_start);

// The files that the script reads by itself, the last of which wins. They need not exist.
std::vector<std::string> ScriptDefaults(const std::string& script, const std::string& defaults = "/etc/default");

// What one unit's Jetty is and how it is configured, from its process and its files.

struct JettyFacts {
  std::string base;  // links resolved; empty: not found
  v1::RuntimeFact runtime;
  v1::SessionConfigurationFact sessions;
  // Absolute, with symbolic links resolved, only what exists, no duplicates: the directory that is deployed from; the
  // files and directories that configure Jetty (start.ini, start.d, etc, modules and resources of its base, its
  // environment files); the directories it writes to (logs, work).
  std::vector<std::string> archive_roots;
  std::vector<std::string> configuration_roots;
  std::vector<std::string> writable_paths;
  // An application without a deployment directory of Jetty's runs from these paths (release_paths.h).
  std::vector<std::string> release_paths;
  // Jetty watches these of the archive roots, and deploys what changes in them.
  std::vector<std::string> deployment_directories;
  // These files in the deployment directories configure an application or an environment.
  std::vector<std::string> descriptors;
  // These are the temporary directories and the pid and state files.
  std::vector<std::string> transient_paths;
  // Those of the roots that nobody but an administrator has led to: Jetty's user may have made links to the others.
  std::set<std::string> administrators;
  // Where sessions are kept in files, as configured (it need not exist); empty otherwise.
  std::string session_store_directory;
  // Of the configured store; empty where sessions are in memory.
  std::vector<StoreAddress> stores;
  // As whom Jetty reads its files; nobody's where that is not known.
  Credentials user;
};

// Never fails as a whole: what could not be found out stands in the `error` of runtime and of sessions. Reads files
// only (bounded in number and size), with the rights of Jetty's user, who may have put anything in their place. Starts
// nothing, writes nothing. Any thread. jetty.sh reads its settings from the directory `defaults`.
JettyFacts ReadJetty(const UnitState& unit, const std::string& defaults = "/etc/default");

// Which Java and which Jetty.

// KEY="VALUE" of a JDK's `release` file; empty where it is not there. Pure.
std::string ReleaseValue(absl::string_view release, absl::string_view key);

// "9.4.57.v20241219" of "jetty-server-9.4.57.v20241219.jar"; empty for any other name. Pure.
std::string JettyVersionOfJar(absl::string_view file_name);

// Versions come from the JDK's `release` file, and from the name of lib/jetty-server-*.jar or else start.jar's
// manifest. What cannot be told is left empty and `error` says why; a java that was replaced on disk since the process
// began is such a case: what lies there now is not what runs.
v1::RuntimeFact ReadRuntime(const JettyLayout& layout);

// Session cookies' names in what is deployed.

struct DeployedCookies {
  // Distinct names, joined with a comma, where an application has one that is not Jetty's default; applications without
  // one then stand there as Jetty's JSESSIONID. Empty: Jetty's default everywhere.
  std::string names;
  // What context files (*.xml) and WEB-INF/jetty-web.xml say, for their session stores.
  std::vector<JettyXml> context_xml;
  // Not empty: something could not be read, and may say otherwise.
  std::string error;
};

// `descriptor`: webdefault.xml, which counts where an application's own web.xml says nothing; empty: none. Looks at
// context files, WAR files and exploded ones in `webapps`: 64 of them, 1 MiB for each descriptor.
DeployedCookies ReadDeployedCookies(const std::vector<std::string>& webapps, const std::string& descriptor,
                                    const XmlLookup& lookup);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_JETTY_JETTY_FACTS_H_
