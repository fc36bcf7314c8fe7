#include "common/archive/release_check.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "common/archive/release_kind.h"
#include "common/unique_fd.h"
#include "tests/testing/archive/packing.h"
#include "tests/testing/archive/zips.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

// Returns the kind, or the message of the refusal.
std::string Verdict(const std::string& name, const std::string& content,
                    v1::ReleaseKind stated = v1::RELEASE_KIND_UNSPECIFIED) {
  const TemporaryDirectory directory;
  WriteBytes(directory / name, content);
  const UniqueFd file(open((directory / name).c_str(), O_RDONLY));
  const absl::StatusOr<CheckedRelease> checked = CheckRelease(file.get(), name, stated);
  return checked.ok() ? ReleaseKindName(checked->kind) : std::string(checked.status().message());
}

std::string LaunchScript() { return "#!/bin/sh\n#" + std::string(9000, '-') + "\nexec java -jar \"$0\"\n"; }

// As in Spring Boot's jars, the last member is an uncompressed jar with a central directory of its own.
std::string FatJar() {
  return Pack("a.zip", {{"META-INF/MANIFEST.MF", "Main-Class: App\n"}, {"BOOT-INF/lib/a.jar", SmallZip()}},
              "zip:compression=store");
}

std::string Tree(const std::string& name) {
  return Pack(name, {{"README.html", "x"}, {"webapps/a/WEB-INF/web.xml", "x"}, {"z.jar", ZipOfAbout(5000, 1)}});
}

std::string WithComment(std::string zip, const std::string& comment) {
  zip[zip.size() - 2] = static_cast<char>(comment.size());
  zip[zip.size() - 1] = static_cast<char>(comment.size() >> 8);
  return zip + comment;
}

std::string Flipped(std::string bytes, std::size_t at) {
  bytes[at] ^= 1;
  return bytes;
}

TEST(ReleaseCheckTest, AWarOrJarIsAFileUnderAnyName) {
  for (const char* const name : {"app.war", "APP.JAR", "app.zip", "download"}) {
    for (const std::string& zip :
         {SmallZip(), FatJar(), LaunchScript() + FatJar(), ZipOfAbout(200000, 1),
          WithComment(SmallZip(), std::string(16000, 'x')), Pack("a.zip", {{"WEB-INF/web.xml", "x"}}, "zip:zip64")}) {
      EXPECT_EQ(Verdict(name, zip), "file") << name << " of " << zip.size() << " bytes";
    }
  }
  EXPECT_EQ(Verdict("app.war", SmallZip64()), "file");
}

TEST(ReleaseCheckTest, AProgramIsAFile) {
  EXPECT_EQ(Verdict("server", std::string("\177ELF\2\1\1\0\0", 9)), "file");
  EXPECT_EQ(Verdict("start", LaunchScript()), "file");
}

TEST(ReleaseCheckTest, ADownloadAroundATreesArchiveIsRefused) {
  const std::string inner = Tree("a.tgz");
  EXPECT_THAT(Verdict("a.zip", Pack("a.zip", {{"app.tgz", inner}})), HasSubstr("app.tgz"));
  EXPECT_THAT(Verdict("a.tar", Pack("a.tar", {{"dist/app.zip", SmallZip()}, {"dist/app.zip.sha256", "x"}})),
              HasSubstr("dist/app.zip"));
  EXPECT_EQ(Verdict("a.zip", Pack("a.zip", {{"app.tgz", inner}}), v1::RELEASE_KIND_TREE), "tree");
  EXPECT_EQ(Verdict("a.zip", Pack("a.zip", {{"samples.tgz", inner}, {"bin/run", "x"}})), "tree");
}

TEST(ReleaseCheckTest, AZipWithNamesInAnUnknownCodePageIsRefused) {
  for (const char* const name : {"a.zip", "a.tar"}) {
    const std::string verdict = Verdict(name, Pack(name, {{"app/\x9a"
                                                           "bersicht.html",
                                                           "x"}}));
    EXPECT_THAT(verdict, HasSubstr(name == std::string("a.zip") ? "code page" : "tree"));
  }
}

TEST(ReleaseCheckTest, AnyOtherTarOrZipIsATree) {
  for (const char* const name : {"a.tar", "a.tar.gz", "a.tgz", "a.tar.xz", "a.tar.bz2", "a.zip"}) {
    EXPECT_EQ(Verdict(name, Tree(name)), "tree") << name;
    EXPECT_EQ(Verdict("download", Tree(name)), "tree") << name;
    EXPECT_THAT(Verdict(name, Tree(name).substr(0, 4000)), HasSubstr("truncated")) << name;
  }
}

TEST(ReleaseCheckTest, AStatedKindDecides) {
  EXPECT_EQ(Verdict("app.war", SmallZip(), v1::RELEASE_KIND_TREE), "tree");
  EXPECT_EQ(Verdict("rules.txt", "text", v1::RELEASE_KIND_FILE), "file");
  EXPECT_THAT(Verdict("rules.txt", "text", v1::RELEASE_KIND_TREE), HasSubstr("cannot be unpacked"));
}

TEST(ReleaseCheckTest, MistakesAreRefusedWithTheirCause) {
  const std::string zip = SmallZip();
  const struct {
    const char* name;
    std::string content;
    const char* cause;
  } cases[] = {
      {"app.war", "", "is empty"},
      {"app.war", "<html>404</html>", "error page"},
      {"download", "{\"errors\": []}", "error page"},
      {"app.war", zip.substr(0, 55), "truncated"},
      {"app.war", zip.substr(0, zip.size() - 1), "truncated"},
      {"app.war", zip.substr(0, 30) + zip.substr(60), "truncated"},
      {"app.war", std::string("PK\5\6", 4) + std::string(18, '\0'), "is not a zip"},
      {"app.jar", FatJar().substr(0, FatJar().size() - 30), "truncated"},
      {"download", LaunchScript() + zip.substr(0, 55), "truncated"},
      {"app.war", LaunchScript() + zip, "no Main-Class"},
      {"app.war", Tree("a.tgz"), "it is a tar"},
      {"app.war", Pack("a.zip", {{"portal/app2.war", zip}}), "contains the archive portal/app2.war"},
      {"app.zip", Pack("a.zip", {{"app.jar", zip}}), "contains the archive app.jar"},
      {"app.war", Pack("a.zip", {{"app/WEB-INF/x", "x"}}), "all its files are in app"},
      {"app.tgz", Flipped(Tree("a.tgz"), Tree("a.tgz").size() - 6), "damaged"},
      {"app.zip", Flipped(Tree("a.zip"), 3000), "damaged"},
      {"app.deb", "!<arch>\ndebian-binary", "must be installed by a task"},
  };
  for (const auto& one : cases) {
    EXPECT_THAT(Verdict(one.name, one.content), HasSubstr(one.cause)) << one.name << " of " << one.content.size();
  }
}

TEST(ManifestVersionTest, IsTheOneOfTheMainSection) {
  const auto version_in = [](const std::string& manifest) {
    const TemporaryDirectory directory;
    WriteBytes(directory / "a.jar", Pack("a.zip", {{"META-INF/MANIFEST.MF", manifest}}));
    const UniqueFd file(open((directory / "a.jar").c_str(), O_RDONLY));
    return CheckRelease(file.get(), "a.jar", v1::RELEASE_KIND_UNSPECIFIED)->manifest_version;
  };
  EXPECT_EQ(version_in("Manifest-Version: 1.0\r\nImplementation-Version: 2.\r\n 1-SNAPSHOT\r\n"), "2.1-SNAPSHOT");
  EXPECT_EQ(version_in("Manifest-Version: 1.0\n\nName: org/library/\nImplementation-Version: 9\n"), "");
}

}  // namespace
}  // namespace jettyfleet
