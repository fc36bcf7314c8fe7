#include "common/configuration/configuration_set.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jettyfleet {
namespace {

// No zip begins so.
constexpr absl::string_view kBeginning = "jettyfleet configuration 1\n";
constexpr std::size_t kLongestPart = 255;

std::string Shown(absl::string_view path) { return absl::CHexEscape(path.substr(0, 100)); }

absl::Status CheckFiles(const v1::ConfigurationSet& set) {
  if (set.files().empty() && !set.verbatim()) return absl::InvalidArgumentError("the configuration has no files");
  if (set.files_size() > kMostConfigurationFiles) {
    return absl::InvalidArgumentError(absl::StrCat("the configuration has ", set.files_size(), " files; at most ",
                                                   kMostConfigurationFiles, " are allowed"));
  }
  std::set<std::string> files;
  for (const v1::ConfigurationFile& file : set.files()) {
    if (absl::Status path = CheckConfigurationPath(file.path()); !path.ok()) return path;
    if (!files.insert(file.path()).second) {
      return absl::InvalidArgumentError(absl::StrCat("the configuration has ", Shown(file.path()), " twice"));
    }
  }
  for (const std::string& file : files) {
    for (std::size_t slash = file.find('/'); slash != std::string::npos; slash = file.find('/', slash + 1)) {
      if (files.count(file.substr(0, slash)) == 0) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("the configuration has ", Shown(file.substr(0, slash)), " as both a file and a directory"));
    }
  }
  return absl::OkStatus();
}

}  // namespace

bool IsConfiguration(absl::string_view content) { return absl::StartsWith(content, kBeginning); }

std::string SerializeConfiguration(v1::ConfigurationSet set) {
  std::sort(set.mutable_files()->begin(), set.mutable_files()->end(),
            [](const v1::ConfigurationFile& a, const v1::ConfigurationFile& b) { return a.path() < b.path(); });
  std::string content(kBeginning);
  {
    google::protobuf::io::StringOutputStream stream(&content);
    google::protobuf::io::CodedOutputStream coded(&stream);
    coded.SetSerializationDeterministic(true);
    set.SerializeToCodedStream(&coded);
  }
  return content;
}

absl::StatusOr<v1::ConfigurationSet> ParseConfiguration(absl::string_view content) {
  if (content.size() > kLargestConfigurationBytes) {
    return absl::InvalidArgumentError(absl::StrCat("the configuration is ", content.size() >> 20, " MiB; the limit is ",
                                                   kLargestConfigurationBytes >> 20, " MiB"));
  }
  if (!absl::ConsumePrefix(&content, kBeginning)) return absl::InvalidArgumentError("this is not a configuration");
  v1::ConfigurationSet set;
  if (!set.ParseFromArray(content.data(), static_cast<int>(content.size()))) {
    return absl::InvalidArgumentError("the configuration is damaged");
  }
  if (absl::Status files = CheckFiles(set); !files.ok()) return files;
  return set;
}

absl::Status CheckConfigurationPath(absl::string_view path) {
  if (path.empty() || path.size() > kLongestConfigurationPath) {
    return absl::InvalidArgumentError(absl::StrCat("path '", Shown(path), "' has ", path.size(),
                                                   " characters; the length must be 1 to ", kLongestConfigurationPath));
  }
  for (const absl::string_view part : absl::StrSplit(path, '/')) {
    const bool printable =
        std::all_of(part.begin(), part.end(), [](unsigned char c) { return c >= 0x20 && c != 0x7f; });
    if (part.empty() || part == "." || part == ".." || part.size() > kLongestPart || !printable) {
      return absl::InvalidArgumentError(absl::StrCat("path '", Shown(path), "': each path component must have 1 to ",
                                                     kLongestPart, " printable characters"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckConfigurationTarget(absl::string_view path) {
  absl::string_view below = path;
  if (!absl::ConsumePrefix(&below, "/")) {
    return absl::InvalidArgumentError(absl::StrCat("'", Shown(path), "' is not an absolute path to a directory"));
  }
  if (absl::EndsWithIgnoreCase(path, ".war")) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", Shown(path), "' is the path of an archive, not of a directory"));
  }
  return CheckConfigurationPath(below);
}

bool IsConfigurationTarget(absl::string_view path) { return !path.empty() && !absl::EndsWithIgnoreCase(path, ".war"); }

absl::StatusOr<std::string> WithOwnValues(absl::string_view text, const OwnValues& values) {
  if (values.address.empty() && absl::StrContains(text, "${address}")) {
    return absl::FailedPreconditionError(
        "${address} is not known: the load balancers in the description have no server with a non-loopback address for "
        "this node. Replace ${address} with the actual address, or add the servers to the description");
  }
  return absl::StrReplaceAll(text, {{"${node}", values.node}, {"${address}", values.address}});
}

absl::Status CheckPushedConfiguration(absl::string_view content) {
  const absl::StatusOr<v1::ConfigurationSet> set = ParseConfiguration(content);
  if (!set.ok()) return set.status();
  const bool names_owners =
      std::any_of(set->files().begin(), set->files().end(),
                  [](const v1::ConfigurationFile& file) { return file.has_owner() || !file.link().empty(); });
  if (!set->verbatim() && !names_owners) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "the configuration sets file owners or links, or is marked as a copy taken from a node. That is not allowed in "
      "an "
      "upload; give the directory itself, as in 'jettyfleet deploy FOLDER'");
}

}  // namespace jettyfleet
