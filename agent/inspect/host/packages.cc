#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/inspect/host/host_fact.h"
#include "common/file.h"
#include "common/run_command.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxSize = 256 << 20;
constexpr std::size_t kMaxLine = 4096;

bool IsNumber(absl::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), absl::ascii_isdigit);
}

// Takes the file line by line: a paragraph a package, and what is longer than a name or version can be is left out.
class Paragraphs {
 public:
  void Take(absl::string_view part) {
    while (!part.empty()) {
      const std::size_t end = part.find('\n');
      const absl::string_view piece = part.substr(0, end);
      if (line_.size() + piece.size() <= kMaxLine) {
        absl::StrAppend(&line_, piece);
      } else {
        too_long_ = true;
      }
      if (end == absl::string_view::npos) return;
      Line();
      part.remove_prefix(end + 1);
    }
  }

  std::vector<v1::PackageFact> Finish() {
    Line();
    End();
    return std::move(packages_);
  }

 private:
  void Line() {
    absl::string_view line = line_;
    if (line.empty() && !too_long_) {
      End();
    } else if (!too_long_) {
      if (absl::ConsumePrefix(&line, "Package: ")) name_ = std::string(line);
      if (absl::ConsumePrefix(&line, "Version: ")) version_ = std::string(line);
      if (absl::ConsumePrefix(&line, "Status: "))
        installed_ = absl::StripAsciiWhitespace(line) == "install ok installed" ||
                     absl::StripAsciiWhitespace(line) == "hold ok installed";
    }
    line_.clear();
    too_long_ = false;
  }

  void End() {
    if (installed_ && IsPackageOfInterest(name_)) {
      v1::PackageFact fact;
      fact.set_name(name_);
      fact.set_version(version_);
      packages_.push_back(fact);
    }
    name_.clear();
    version_.clear();
    installed_ = false;
  }

  std::string line_, name_, version_;
  bool too_long_ = false;
  bool installed_ = false;
  std::vector<v1::PackageFact> packages_;
};

// Some thousand packages take it a second from a cold disk.
constexpr absl::Duration kDeadline = absl::Seconds(10);

}  // namespace

bool IsPackageOfInterest(absl::string_view name) {
  for (const absl::string_view known : {"pacemaker", "corosync", "pcs", "haproxy", "resource-agents", "systemd"}) {
    if (name == known) return true;
  }
  if (absl::ConsumePrefix(&name, "jetty")) return IsNumber(name);
  if (absl::ConsumePrefix(&name, "java-")) return absl::ConsumeSuffix(&name, "-openjdk-headless") && IsNumber(name);
  return absl::ConsumePrefix(&name, "openjdk-") && absl::ConsumeSuffix(&name, "-jre-headless") && IsNumber(name);
}

absl::StatusOr<std::vector<v1::PackageFact>> ReadDpkgStatus(const std::string& path) {
  const absl::StatusOr<UniqueFd> file = OpenRegularFile(path);
  if (!file.ok()) return file.status();
  Paragraphs paragraphs;
  const auto take = [&paragraphs](absl::string_view piece) { paragraphs.Take(piece); };
  if (absl::Status whole = ReadPieces(file->get(), path, kMaxSize, take); !whole.ok()) return whole;
  return paragraphs.Finish();
}

std::vector<v1::PackageFact> ParseRpmPackages(absl::string_view lines) {
  std::map<std::string, std::string> versions;
  for (const absl::string_view line : absl::StrSplit(lines, '\n')) {
    const std::pair<std::string, std::string> package = absl::StrSplit(line, absl::MaxSplits(' ', 1));
    if (IsPackageOfInterest(package.first) && !package.second.empty()) versions.insert(package);
  }
  std::vector<v1::PackageFact> packages;
  for (const auto& [name, version] : versions) {
    packages.emplace_back();
    packages.back().set_name(name);
    packages.back().set_version(version);
  }
  return packages;
}

absl::StatusOr<std::vector<v1::PackageFact>> AskRpm() {
  const CommandOutput asked = RunCommand({"rpm", "-qa", "--queryformat", "%{NAME} %{VERSION}-%{RELEASE}\n"}, kDeadline);
  if (!asked.status.ok()) return asked.status;
  if (asked.exit_code != 0) {
    return absl::FailedPreconditionError(
        OneLine(absl::StrCat("rpm failed with exit code ", asked.exit_code, ": ", asked.err)));
  }
  return ParseRpmPackages(asked.out);
}

}  // namespace jettyfleet
