#include "agent/archive/webapps_links.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "agent/inspect/jetty/jetty_facts.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

constexpr int kMaxLinkHops = 8;

bool LeadsToLink(std::filesystem::path path, const std::filesystem::path& link) {
  for (int hops = 0; hops < kMaxLinkHops; ++hops) {
    std::error_code error;
    if (!path.has_filename()) path = path.parent_path();
    const std::filesystem::path text = std::filesystem::read_symlink(path, error);
    if (error) return false;
    if (path.filename() == link.filename() &&
        std::filesystem::equivalent(path.parent_path(), link.parent_path(), error)) {
      return true;
    }
    path = path.parent_path() / text;
  }
  return false;
}

}  // namespace

std::vector<std::string> WarnOfChangingUrls(const UnitState& unit, const std::string& target) {
  std::vector<std::string> warnings;
  std::error_code ignored;
  const JettyFacts jetty = ReadJetty(unit);
  for (const std::string& directory : jetty.deployment_directories) {
    for (const std::filesystem::path& entry : PathsIn(directory, &ignored)) {
      const std::string context_file = absl::StrCat(entry.string(), ".xml");
      if (!LeadsToLink(entry, target) || std::filesystem::exists(context_file, ignored)) continue;
      warnings.push_back(absl::StrCat("the URL of ", entry.string(),
                                      " changes with each release, because Jetty names the application after the "
                                      "directory that this link leads to; set its contextPath in ",
                                      context_file, ", with the link as its war"));
    }
  }
  return warnings;
}

}  // namespace jettyfleet
