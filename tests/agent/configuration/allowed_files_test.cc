#include "agent/configuration/allowed_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

TEST(AllowedFilesTest, ADropInMaySetWhatDoesNoHarm) {
  EXPECT_TRUE(CheckDropIn("limits.conf",
                          "# more\n[Service]\nLimitNOFILE=65536\nMemoryMax = 4G\n"
                          "Environment=\"JAVA_OPTIONS=-Xmx2g -Dname=x\" TZ=UTC\n")
                  .ok());
}

TEST(AllowedFilesTest, LinesOfWindowsGoOnAsOthersDo) {
  EXPECT_TRUE(CheckDropIn("x.conf", "[Service]\r\nEnvironment=A=1 \\\r\n  B=2\r\n").ok());
}

TEST(AllowedFilesTest, NothingThatRootExecutesTravels) {
  const std::pair<const char*, const char*> bad[] = {
      {"[Service]\nExecStartPre=/bin/sh -c true\n", "sets ExecStartPre"},
      {"[Service]\nUser=root\n", "sets User"},
      {"[Service]\nNice=5\\\n\nExecStart=/x\n", "sets ExecStart"},
      {"[Unit]\nRequires=other.service\n", "sets Requires"},
      {"LimitNOFILE=1\n", "sets LimitNOFILE"},  // in no section
      {"[Service]\nEnvironment=LD_PRELOAD=/tmp/x.so\n", "sets LD_PRELOAD"},
      {"[Service]\nEnvironment=\"A=1\" 'BASH_ENV=/tmp/x'\n", "sets BASH_ENV"},
      {"[Service]\r\nExecStart=/x\r\n", "sets ExecStart"},
      // As systemd 252 reads them (systemd-analyze verify).
      {"[Service]\n# a comment \\\nExecStart=/x\n", "sets ExecStart"},
      {"[Service]\nNice=5\\\\\nExecStart=/x\n", "sets ExecStart"},
      {"[Service]\nNice=5\rExecStart=/x\n", "sets ExecStart"},
      {"[Service]\nNice=5 \\\n# between \\\n\nExecStart=/x\n", "sets ExecStart"},
      {"[Service]\nEnvironment=L\"D_PRELOAD=/tmp/x.so\"\n", "sets LD_PRELOAD"},
      {"[Service]\nEnvironment=\\x4cD_PRELOAD=/tmp/x.so\n", "escaped"},
      {"[Service]\nEnvironment=A=1\tLD_PRELOAD=/tmp/x.so\n", "sets LD_PRELOAD"},
  };
  for (const auto& [text, why] : bad) {
    EXPECT_THAT(std::string(CheckDropIn("x.conf", text).message()), HasSubstr(why)) << text;
  }
}

TEST(AllowedFilesTest, AnEnvironmentFileSteersNoProgramOfRoots) {
  EXPECT_TRUE(CheckEnvironmentFile("/etc/default/jetty9", "# more\nJAVA_OPTIONS=\"-Xmx2g\"\n").ok());
  for (const char* const text : {"LD_PRELOAD=/x.so\n", "# a comment \\\nLD_PRELOAD=/x.so\n"}) {
    EXPECT_THAT(std::string(CheckEnvironmentFile("x", text).message()), HasSubstr("sets LD_PRELOAD")) << text;
  }
}

TEST(AllowedFilesTest, WithoutABaseTheWorkingDirectoryCounts) {
  UnitState unit;
  unit.user = "wiremock";
  unit.exec_start = {"/usr/bin/java", "-jar", "wiremock.jar"};
  v1::ConfigurationSet set;
  set.add_files()->set_path("shop.json");
  for (const std::string directory : {"/opt/wiremock", "/opt/", "/", "~", ""}) {
    unit.working_directory = directory;
    EXPECT_EQ(CheckAllowed(unit, "/opt/wiremock/mappings", set, {}).ok(), directory == "/opt/wiremock") << directory;
  }
}

TEST(AllowedFilesTest, AProgramThatRootRunsKeepsItsContent) {
  const TemporaryDirectory base;
  std::ofstream(base / "prepare.sh") << "true\n";
  std::filesystem::create_symlink(base / "prepare.sh", base / "link");
  UnitState unit;
  unit.unit = "jetty9.service";
  unit.user = "jetty";
  unit.environment["JETTY_BASE"] = base.path();
  unit.root_programs = {base / "link", base / "optional.sh"};
  const auto refusal = [&](const std::string& path, const std::string& content,
                           const std::vector<std::string>& below = {}) {
    v1::ConfigurationSet set;
    set.add_files()->set_path(path);
    set.mutable_files(0)->set_content(content);
    return std::string(CheckAllowed(unit, base.path(), set, below).message());
  };
  EXPECT_EQ(refusal("prepare.sh", "true\n"), "");
  EXPECT_EQ(refusal("other.sh", "id\n"), "");
  EXPECT_THAT(refusal("prepare.sh", "true"), HasSubstr("prepare.sh as root"));
  EXPECT_THAT(refusal("prepare.sh", "true\nid\n"), HasSubstr("configuration-below"));
  EXPECT_THAT(refusal("optional.sh", "id\n"), HasSubstr("optional.sh as root"));
  EXPECT_EQ(refusal("prepare.sh", "id\n", {base.path()}), "");
}

TEST(AllowedFilesTest, OnlyAUnitsOwnPlacesAndWhatTheNodeAllows) {
  UnitState unit;
  unit.unit = "jetty9.service";
  unit.user = "jetty";
  v1::ConfigurationSet set;
  set.add_files()->set_path("crontab");
  EXPECT_THAT(std::string(CheckAllowed(unit, "/etc", set, {}).message()), HasSubstr("configuration-below = \"/etc\""));
  EXPECT_TRUE(CheckAllowed(unit, "/opt/site/conf", set, {"/opt/site"}).ok());
  EXPECT_FALSE(CheckAllowed(unit, "/opt/site-2", set, {"/opt/site"}).ok());
  unit.main_pid = static_cast<uint32_t>(getpid());
  unit.environment["JETTY_BASE"] = "/opt/base";
  EXPECT_TRUE(CheckAllowed(unit, "/opt/base", set, {}).ok());
  // A copy of the node's own files goes back only to where such files may lie.
  set.set_verbatim(true);
  EXPECT_TRUE(CheckAllowed(unit, "/opt/base", set, {}).ok());
  EXPECT_FALSE(CheckAllowed(unit, "/etc", set, {}).ok());
  unit.user = "root";
  EXPECT_THAT(std::string(CheckAllowed(unit, "/opt/base", set, {}).message()), HasSubstr("starts as root"));
}

}  // namespace
}  // namespace jettyfleet
