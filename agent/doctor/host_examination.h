// What a host needs for jettyfleet and what it has, before it joins and for whoever helps from afar.
#ifndef JETTYFLEET_AGENT_DOCTOR_HOST_EXAMINATION_H_
#define JETTYFLEET_AGENT_DOCTOR_HOST_EXAMINATION_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "agent/keepalived/virtual_servers.h"
#include "agent/sockets/java_processes.h"
#include "common/run_command.h"

namespace jettyfleet {

struct HostFinding {
  enum Verdict { kFine, kNote, kMissing };

  std::string what;
  std::string found;  // one line
  Verdict verdict = kFine;
  std::string advice;  // what to do about it; empty where there is nothing to do
};

struct ExaminationOptions {
  bool is_balancer = false;               // no cluster is expected
  std::string haproxy_socket;             // empty: the one that HAProxy's configuration names
  std::vector<std::string> coordinators;  // HOST:PORT; empty: none is known yet
  std::string pki;                        // folder
  // These are the names in agent.conf. Both are empty before the host has joined.
  std::string node;
  std::string cluster;
  std::string haproxy_configuration = "/etc/haproxy/haproxy.cfg";
  std::string nginx_servers = "/etc/nginx/jettyfleet";
  std::string keepalived_configuration = kKeepalivedConfiguration;
  std::string os_release = "/etc/os-release";
};

// How the host is looked at; tests stand in for it.
struct HostHands {
  std::function<CommandOutput(const std::vector<std::string>& argv)> run;
  // Tries to connect. Returns NotFound if the host's name cannot be resolved.
  std::function<absl::Status(const std::string& host_and_port)> reach;
  // What HAProxy says to a command; empty with `error` set: it does not answer.
  std::function<std::string(const std::string& socket, const std::string& command, std::string* error)> ask_haproxy;
  // Returns the units whose JVM listens on a port.
  std::function<JavaListeners()> java_listeners;
};

HostHands RealHands();

// Blocks for some seconds. In the order in which they are to be mended.
std::vector<HostFinding> ExamineHost(const ExaminationOptions& options, const HostHands& hands, absl::Time now);

// A table, and below it what to do; one line each.
std::string RenderExamination(const std::vector<HostFinding>& findings, bool colour);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_DOCTOR_HOST_EXAMINATION_H_
