#include "agent/configuration/preview.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

v1::ConfigurationSet With(const std::string& path, const std::string& content) {
  v1::ConfigurationSet set;
  set.add_files()->set_path(path);
  set.mutable_files(0)->set_content(content);
  return set;
}

TEST(PreviewTest, JavasOptionsAreFoundInBothKindsOfFiles) {
  EXPECT_THAT(JavaOptionsIn(With("start.d/jvm.ini", "--exec\n-Xmx2g\n  -XX:+UseG1GC\n-Dx=1\n# -Xms1g\n")),
              ElementsAre("-Xmx2g", "-XX:+UseG1GC"));
  EXPECT_THAT(JavaOptionsIn(With("jetty9", "JAVA_OPTIONS=\"-Xmx2g -Dx=1 -Xlog:gc\"\n#JAVA_OPTIONS=-Xms1g\n")),
              ElementsAre("-Xmx2g"));
}

TEST(PreviewTest, AVariableMayContinueOnFurtherLines) {
  EXPECT_THAT(JavaOptionsIn(With("jetty9", "JAVA_OPTIONS=\"-Xss1m \\\n  -Xms1g -XX:+UseG1GC \\\n  -Xmx2g\"\n")),
              ElementsAre("-Xss1m", "-Xms1g", "-XX:+UseG1GC", "-Xmx2g"));
}

TEST(PreviewTest, ATrialWritesNoFileThatAnOptionNames) {
  EXPECT_THAT(JavaOptionsIn(With("start.d/jvm.ini",
                                 "-XX:StartFlightRecording=filename=/x\n-XX:ArchiveClassesAtExit=/x\n-Xshare:dump\n"
                                 "-XX:SharedArchiveFile=/x\n-XX:+UseZGC\n")),
              ElementsAre("-XX:+UseZGC"));
}

TEST(PreviewTest, ATrialTakesNoSecondHeap) {
  EXPECT_THAT(
      JavaTrial("java", {"-Xms12g", "-XX:+AlwaysPreTouch"}),
      ElementsAre("java", "-Xms12g", "-XX:+AlwaysPreTouch", "-XX:-AlwaysPreTouch", "-XX:-UseLargePages", "-version"));
  EXPECT_THAT(JavaTrial("java", {"-Xms12g", "-XX:+UseZGC"}),
              ElementsAre("java", "-Xms12g", "-XX:+UseZGC", "-XX:-AlwaysPreTouch", "-XX:-UseLargePages", "-Xms16m",
                          "-version"));
}

TEST(PreviewTest, ATrialHasNoVariableThatOpensPorts) {
  EXPECT_EQ(VariablesForTrial({{"JAVA_HOME", "/opt/java"},
                               {"JAVA_TOOL_OPTIONS", "-javaagent:/exporter.jar=9404"},
                               {"JDK_JAVA_OPTIONS", "-Dcom.sun.management.jmxremote.port=1"},
                               {"_JAVA_OPTIONS", "-Xmx1g"}}),
            std::string("JAVA_HOME=/opt/java\0", 20));
}

TEST(PreviewTest, ATrialOpensNoPortOfTheRunningJetty) {
  JettyLayout layout;
  layout.java = "java";
  layout.system_properties = {{"com.sun.management.jmxremote.port", "19010"}, {"site", "blue"}};
  EXPECT_THAT(JettyTrial(layout), testing::AllOf(testing::Contains("-Dsite=blue"),
                                                 testing::Not(testing::Contains(HasSubstr("jmxremote")))));
}

TEST(PreviewTest, AUnitNeedsNoUserAndNoGroup) {
  const TemporaryDirectory directory;
  const std::string java = directory.path() + "/java";
  std::filesystem::create_symlink("/bin/true", java);
  std::filesystem::create_directory(directory.path() + "/options");
  UnitState unit;
  unit.exec_start = {java, "-jar", "/usr/share/jetty9/start.jar", "jetty.home=/usr/share/jetty9", "jetty.base=/srv/x"};
  const PreviewOptions options = {directory.path() + "/trials", "agent/archive/jettyfleet-stager"};
  for (const char* const user : {"", "root"}) {
    unit.user = user;
    EXPECT_EQ(TryConfiguration(unit, directory.path() + "/options", With("jvm.ini", "-Xmx2g\n"), {}, options),
              absl::OkStatus());
  }
  EXPECT_TRUE(std::filesystem::exists(options.folders)) << "nothing was tried";
}

TEST(PreviewTest, ASecretInJavasComplaintIsMaskedWithANumber) {
  const TemporaryDirectory directory;
  const std::string java = directory / "java";
  std::filesystem::create_directory(directory / "options");
  UnitState unit;
  unit.exec_start = {java, "-jar", "/usr/share/jetty9/start.jar", "jetty.home=/usr/share/jetty9", "jetty.base=/srv/x"};
  const PreviewOptions options = {directory / "trials", "agent/archive/jettyfleet-stager"};
  for (const char* const complaint : {"Error: bad option", "unknown option"}) {
    std::ofstream(java) << "#!/bin/sh\necho " << complaint << " -Ddb.password=tiger\nexit 1\n";
    std::filesystem::permissions(java, std::filesystem::perms::owner_all);
    EXPECT_THAT(TryConfiguration(unit, directory / "options", With("jvm.ini", "-Xmx2g\n"), {}, options).message(),
                HasSubstr("-Ddb.password=***0001"));
  }
}

TEST(PreviewTest, BrokenXmlIsNamedWithItsLine) {
  EXPECT_TRUE(CheckXmlFiles(With("jetty.xml", "<Configure>\n<Set name=\"a\">1</Set>\n</Configure>")).ok());
  EXPECT_TRUE(CheckXmlFiles(With("jetty.ini", "<Configure>")).ok());
  EXPECT_THAT(std::string(CheckXmlFiles(With("etc/jetty.XML", "<Configure>\n<Set>\n</Configure>")).message()),
              HasSubstr("etc/jetty.XML, line 3: "));
}

}  // namespace
}  // namespace jettyfleet
