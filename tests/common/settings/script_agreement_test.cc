// Shell scripts read two of the files, and have to understand them as the programs do.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/time/time.h"
#include "common/run_command.h"
#include "common/settings/os_update_conf.h"
#include "common/settings/program_keys.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

// Runs `command` with the part of a script that the sed address `part` selects. $settings is the file's path.
CommandOutput RunPart(const std::string& script, const std::string& part, const std::string& command,
                      const std::string& path) {
  return RunCommand(
      {"sh", "-c", "eval \"$(sed -n \"$2p\" \"$1\")\"; settings=$3; " + command, "sh", script, part, path},
      absl::Seconds(20));
}

TEST(ScriptAgreement, OsUpdateReportsTheSameErrors) {
  const TemporaryDirectory directory;
  const std::string path = directory / "os-update.conf";
  for (const std::string text : {"",
                                 "SECURITY_ONLY=True",
                                 "\xef\xbb\xbfSECURITY_ONLY=yes\r\n",
                                 "SECURITY_ONLY = 'no' # all",
                                 "SECURITY_ONLY=",
                                 "SECURITY_ONLY=y",
                                 "SECURITY_ONLY=yes#x",
                                 "SECURITY_ONLY=\" on \"",
                                 "\nsecurity_only=yes",
                                 "SECURITY_ONLY: yes",
                                 "LOCK_WAIT=10min",
                                 "LOCK_WAIT=1; MANAGER=dnf",
                                 "LOCK_WAIT=1\rMANAGER=apt\r",
                                 "MANAGER= LOCK_WAIT=1",
                                 "MANAGER=yum",
                                 "MANAGER=apt\nMANAGER=dnf",
                                 "MANAGER=apt\nexport MANAGER",
                                 "export MANAGER",
                                 "MANAGER=$(true)",
                                 "MANAGER=apt\\\n",
                                 "HALF_CONFIGURED=a b",
                                 "HALF_CONFIGURED=\"a \\\nb\"\nX=1",
                                 "HALF_CONFIGURED=\"$HALF_CONFIGURED \xe4\"",
                                 "HALF_CONFIGURED='a",
                                 "HALF_CONFIGURED=\"a",
                                 "export http_proxy=http://p\nHTTPS_PROXY=${http_proxy}",
                                 "no_proxy=$other",
                                 "no_proxy=a&b",
                                 "# a \\\nX=1",
                                 "; a comment"}) {
    std::ofstream(path) << text;
    FileDiagnostics diagnostics{.file = path, .is_strict = true};
    CheckOsUpdateConf(text, &diagnostics);
    const CommandOutput script = RunPart("deploy/tasks/os-update", "1,/^# --- apt/", "apply_assignments", path);
    EXPECT_EQ(script.exit_code, diagnostics.errors.empty() ? 0 : 1) << text;
    EXPECT_EQ(script.err, diagnostics.errors.empty() ? "" : diagnostics.errors.front() + "\n") << text;
  }
}

TEST(ScriptAgreement, OsUpdateToleratesTheSameFiles) {
  const TemporaryDirectory directory;
  const std::string path = directory / "os-update.conf";
  const std::pair<const char*, bool> cases[] = {
      {"export NEEDRESTART_MODE=a", true},
      {"LOCK_WAIT=1\n. /dev/null", true},
      {"P=http://p\nexport http_proxy=$P", true},
      {"A=1\nexport B A", true},
      {"HALF_CONFIGURED=$(echo a)", true},
      {"if true; then MANAGER=apt; fi", true},
      {"SECURITY_ONYL=yes", false},
      {"SECURITY_ONYL=yes\nexport NEEDRESTART_MODE=a", false},
      {"HALF_CONFIGURED=a true", false},
      {"A=1 # $5\nexport AB", false},
  };
  for (const auto& [text, is_tolerated] : cases) {
    std::ofstream(path) << text;
    FileDiagnostics diagnostics{path};
    CheckOsUpdateConf(text, &diagnostics);
    const CommandOutput script = RunPart("deploy/tasks/os-update", "1,/^# --- apt/", "read_settings", path);
    EXPECT_EQ(script.exit_code, is_tolerated ? 0 : 1) << text;
    ASSERT_EQ(diagnostics.warnings.size(), is_tolerated ? 1 : 0) << text;
    if (is_tolerated) {
      EXPECT_THAT(script.out, testing::StartsWith("warning: " + diagnostics.warnings.front())) << text;
    }
  }
}

TEST(ScriptAgreement, ACommentEndsAtACarriageReturn) {
  const TemporaryDirectory directory;
  const std::string path = directory / "os-update.conf";
  std::ofstream(path) << "# Security updates only\rSECURITY_ONLY=yes\r";
  EXPECT_EQ(RunPart("deploy/tasks/os-update", "1,/^# --- apt/", "read_settings; echo $SECURITY_ONLY", path).out,
            "yes\n");
}

TEST(ScriptAgreement, StandbyFindsTheCoordinatorsPort) {
  const TemporaryDirectory directory;
  const std::string path = directory / "coordinator.conf";
  for (const std::string text : {"listen = \"0.0.0.0:7500\"\n", "\tlisten\t= [::]:7500 # was :7411\r\n",
                                 "#listen=a:1\nlisten='a:7500' ; note: new", "listen=a:7500\nlisten=a:7500\n",
                                 "\xef\xbb\xbflisten=a:7500", "debug=no\rlisten=a:7500\rpage=[::]:1\r"}) {
    std::ofstream(path) << text;
    FileDiagnostics diagnostics{path};
    EXPECT_THAT(ConfText(ReadConf(text, CoordinatorConfKeys(), &diagnostics), "listen"), testing::EndsWith(":7500"));
    const CommandOutput script =
        RunPart("deploy/standby/jettyfleet-standby", "/^listen_port/,/^}/", "listen_port \"$settings\"", path);
    EXPECT_EQ(absl::StripAsciiWhitespace(script.out), "7500") << text;
  }
}

}  // namespace
}  // namespace jettyfleet
