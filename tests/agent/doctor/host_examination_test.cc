#include "agent/doctor/host_examination.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/haproxy/power_cut.h"
#include "common/pki/authority.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

class HostExaminationTest : public testing::Test {
 protected:
  HostExaminationTest() {
    options_.pki = directory_ / "pki";
    options_.os_release = directory_ / "os-release";
    options_.haproxy_configuration = directory_ / "haproxy.cfg";
    options_.nginx_servers = directory_ / "nginx";
    options_.keepalived_configuration = directory_ / "keepalived.conf";
    hands_.run = [this](const std::vector<std::string>& argv) {
      CommandOutput output;
      const auto said = programs_.find(argv[0]);
      if (said == programs_.end()) {
        output.status = absl::NotFoundError(argv[0] + ": no such program");
      } else {
        output.exit_code = 0;
        output.out = said->second;
      }
      return output;
    };
    hands_.java_listeners = [this] { return java_; };
    hands_.reach = [](const std::string& coordinator) {
      if (coordinator == "typo:7411") return absl::NotFoundError("Name or service not known");
      return coordinator == "ops-01:7411" ? absl::OkStatus() : absl::UnavailableError("Connection refused");
    };
    hands_.ask_haproxy = [this](const std::string& socket, const std::string&, std::string*) {
      return levels_[socket];
    };
  }

  std::string Examined() {
    return RenderExamination(ExamineHost(options_, hands_, absl::FromUnixSeconds(1'800'000'000)), /*colour=*/false);
  }

  TemporaryDirectory directory_;
  std::map<std::string, std::string> programs_ = {{"systemctl", "systemd 252"}};
  std::map<std::string, std::string> levels_;
  ExaminationOptions options_;
  JavaListeners java_;
  HostHands hands_;
};

TEST_F(HostExaminationTest, ABareHostOfRedHatsFamilyIsToldItsOwnCommands) {
  std::ofstream(options_.os_release)
      << "ID=\"rocky\"\nID_LIKE=\"rhel centos fedora\"\nPRETTY_NAME=\"Rocky Linux 9.4\"\n";
  options_.coordinators = {"ops-01:7411", "ops-02:7411"};
  const std::string text = Examined();
  EXPECT_THAT(text, HasSubstr("Rocky Linux 9.4"));
  EXPECT_THAT(text, HasSubstr("Pacemaker: dnf install pacemaker corosync pcs"));
  EXPECT_THAT(text, Not(HasSubstr("apt")));
  EXPECT_THAT(text, HasSubstr("coordinator ops-02:7411: start the coordinator"));
  EXPECT_THAT(text, Not(HasSubstr("coordinator ops-01:7411: ")));
}

TEST_F(HostExaminationTest, ABooleanIsNamedOnlyWhereSelinuxEnforcesIt) {
  programs_["haproxy"] = "HAProxy version 2.4.22";
  programs_["getsebool"] = "haproxy_connect_any --> off\n";
  programs_["getenforce"] = "Permissive\n";
  EXPECT_THAT(Examined(), Not(HasSubstr("setsebool")));
  programs_["getenforce"] = "Enforcing\n";
  EXPECT_THAT(Examined(), HasSubstr("run: setsebool -P haproxy_connect_any on"));
  EXPECT_THAT(Examined(), Not(HasSubstr("httpd_can_network_connect")));
  programs_["getsebool"] = "haproxy_connect_any --> on\n";
  EXPECT_THAT(Examined(), Not(HasSubstr("setsebool")));
}

TEST_F(HostExaminationTest, AnAdminSocketIsFoundWhereHaproxyHasIt) {
  std::ofstream(options_.haproxy_configuration)
      << "global\n  # stats socket /commented\n  stats socket ipv4@127.0.0.1:9999 level admin\n"
         "  stats   socket /var/lib/haproxy/stats mode 600 level admin\n";
  programs_["haproxy"] = "HAProxy version 2.4.22";
  programs_["pacemakerd"] = "Pacemaker 2.1.5";
  levels_["/var/lib/haproxy/stats"] = "admin\n";
  EXPECT_THAT(Examined(), HasSubstr("/var/lib/haproxy/stats, level admin"));
  levels_["/var/lib/haproxy/stats"] = "operator\n";
  EXPECT_THAT(Examined(), HasSubstr("and a restart: stats socket /var/lib/haproxy/stats mode 660 level admin"));
  // A node may have HAProxy that no agent is to speak to.
  EXPECT_THAT(Examined(), ContainsRegex("level operator +note"));
  options_.is_balancer = true;
  EXPECT_THAT(Examined(), ContainsRegex("level operator +MISSING"));
}

TEST_F(HostExaminationTest, ALoadBalancerIsKnownAsOneBeforeItJoins) {
  programs_["haproxy"] = "HAProxy version 2.4.22";
  EXPECT_THAT(Examined(), HasSubstr("load balancer: it has HAProxy and no Pacemaker"));
  EXPECT_THAT(Examined(), Not(HasSubstr("pcs")));
  EXPECT_THAT(Examined(), Not(HasSubstr("application units")));
  programs_["pacemakerd"] = "Pacemaker 2.1.5";
  EXPECT_THAT(Examined(), HasSubstr("node's name in the cluster"));
}

TEST_F(HostExaminationTest, AnAdminSocketIsAdvisedWhereTheDistributionHasOne) {
  std::ofstream(options_.haproxy_configuration) << "global\n";
  programs_["haproxy"] = "HAProxy version 2.4.22";
  options_.is_balancer = true;
  EXPECT_THAT(Examined(), HasSubstr("stats socket /run/haproxy/admin.sock mode 660 level admin"));
  std::ofstream(options_.os_release) << "ID=\"rocky\"\nID_LIKE=\"rhel centos fedora\"\n";
  EXPECT_THAT(Examined(), HasSubstr("stats socket /var/lib/haproxy/stats mode 660 level admin"));
}

// As HAProxy's manual has it: what `defaults` says counts for the sections below it, until the next `defaults`.
TEST_F(HostExaminationTest, ABackendWhoseClientsWouldWaitForADeadNodeIsNamed) {
  programs_["haproxy"] = "HAProxy version 2.6.12";
  const std::string notices = absl::StrCat("  ", absl::StrJoin(kPowerCutSettings, "\n  "), "\n");
  std::ofstream(options_.haproxy_configuration)
      << "defaults\n  mode http\n"
      << notices
      << "backend good\n  server a 10.0.0.1:80\n"
         "backend one-without\n  no option redispatch\n  server a 10.0.0.1:80\n"
         "backend of-tcp\n  mode tcp\n  server a 10.0.0.1:80\n"
         "frontend web\n  default_backend good\n"
         "defaults\n  mode http\n"
         "listen bare\n  server a 10.0.0.1:80\n"
         "backend own\n"
      << notices << "  server a 10.0.0.1:80\n";
  EXPECT_THAT(Examined(), ContainsRegex("would keep clients waiting if a node lost power: bare, one-without +note"));
  EXPECT_THAT(Examined(), Not(HasSubstr("tcp-ut")));
}

TEST_F(HostExaminationTest, ABackendWhoseUserTimeoutBreaksUploadsIsNamed) {
  programs_["haproxy"] = "HAProxy version 2.6.12";
  std::ofstream(options_.haproxy_configuration)
      << "defaults\n  mode http\n  timeout server 30s\n"
         "backend earlier\n  server a 10.0.0.1:80\n  server b 10.0.0.2:80 tcp-ut 2500ms\n"
         "backend patient\n  server a 10.0.0.1:80 tcp-ut 1m\n";
  EXPECT_THAT(Examined(), ContainsRegex("breaks uploads: earlier +note"));
  EXPECT_THAT(Examined(), HasSubstr("Remove 'tcp-ut'"));
}

TEST_F(HostExaminationTest, AnApplicationIsFoundByItsJvm) {
  programs_["systemctl"] = "";
  EXPECT_THAT(Examined(), ContainsRegex("application units +none +MISSING"));
  java_["wiremock.service"].emplace_back().set_port(9090);
  EXPECT_THAT(Examined(), ContainsRegex("application units +wiremock .port 9090. +ok"));
}

TEST_F(HostExaminationTest, AWrongAddressIsNotBlamedOnTheFirewall) {
  options_.coordinators = {"typo:7411"};
  EXPECT_THAT(Examined(), HasSubstr("coordinator typo:7411: correct 'coordinator' in agent.conf"));
  options_.coordinators = {"localhost"};
  hands_.reach = RealHands().reach;
  EXPECT_THAT(Examined(), HasSubstr("coordinator localhost: set 'coordinator' in agent.conf to HOST:PORT"));
}

TEST_F(HostExaminationTest, AProgramThatHangsIsNotOk) {
  hands_.run = [](const std::vector<std::string>&) {
    CommandOutput output;
    output.status = absl::DeadlineExceededError("timed out");
    return output;
  };
  EXPECT_THAT(Examined(), ContainsRegex("pcs +timed out +note"));
}

TEST_F(HostExaminationTest, SettingsAreComparedWithTheCertificate) {
  const Validity validity = *ValidForDays(absl::FromUnixSeconds(1'800'000'000), 100);
  const CertifiedKey authority = *MakeAuthority("prod", validity);
  const CertifiedKey issued =
      *IssueCertificate(authority, {"prod", Role::kAgent, "blue", "node-01"}, TlsUse::kClientOnly, validity);
  options_.pki = directory_ / ".";
  std::ofstream(directory_ / "ca.pem") << authority.certificate_pem;
  std::ofstream(directory_ / "cert.pem") << issued.certificate_pem;
  std::ofstream(directory_ / "key.pem") << issued.key_pem;
  options_.node = "node-01";
  EXPECT_THAT(Examined(), ContainsRegex("'cluster' is not set +MISSING"));
  options_.cluster = "blue";
  EXPECT_THAT(Examined(), Not(HasSubstr("names in agent.conf")));
  options_.node = "node-02";
  EXPECT_THAT(Examined(), HasSubstr("the certificate is for agent node-01 of cluster blue"));
}

TEST_F(HostExaminationTest, NamesTheHarmfulSettingsOfNginxAndKeepalived) {
  options_.nginx_servers = directory_.path();
  std::ofstream(directory_ / "jetty.servers") << "";
  programs_["/usr/lib/jettyfleet/balancers/nginx"] = "a ready max_fails=1 worker_shutdown_timeout=3s\nb ready\n";
  std::ofstream(options_.keepalived_configuration) << "include more/*.conf\n"
                                                      "virtual_server 10.0.0.1 80 {\n lb_algo sh\n # sh-fallback\n}\n"
                                                      "virtual_server 10.0.0.2 80 {\n lvs_sched sh\n sh-fallback\n}\n"
                                                      "virtual_server 10.0.0.3 80 { lvs_sched wrr }\n";
  std::filesystem::create_directory(directory_ / "more");
  std::ofstream(directory_ / "more/a.conf")
      << "virtual_server fwmark 7{\r\n real_server 10.0.1.1 80 {\r\n }\r\n lvs_sched mh\r\n}\r\n"
         "include ../keepalived.conf\n";
  const std::string report = RenderExamination(ExamineHost(options_, hands_, absl::Now()), /*colour=*/false);
  for (const char* const words :
       {"add max_fails=0", "worker_shutdown_timeout 3s", "10.0.0.1 80 hashes", "fwmark 7 hashes"}) {
    EXPECT_THAT(report, HasSubstr(words));
  }
  EXPECT_THAT(report, Not(ContainsRegex("10.0.0.[23]")));
}

}  // namespace
}  // namespace jettyfleet
