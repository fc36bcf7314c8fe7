#include "agent/doctor/balancer_settings.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "agent/driver/driver.h"
#include "agent/keepalived/virtual_servers.h"
#include "common/balancer_driver.h"
#include "common/file.h"
#include "common/harmful_settings.h"

namespace jettyfleet {
namespace {

HostFinding NoteOnSetting(std::string what, const std::string& setting, const std::string& value) {
  return {std::move(what), absl::StrCat(setting, " ", value), HostFinding::kNote,
          DescribeHarmfulSetting(setting, value).Line()};
}

void ExamineUpstream(const std::string& upstream, const HostHands& hands, std::vector<HostFinding>* findings) {
  const std::string what = absl::StrCat("nginx's upstream ", upstream);
  const CommandOutput ran = hands.run({DriverDirectories().shipped + "/nginx", "status", upstream});
  CommandResult result;
  result.status = ran.status;
  result.exit_code = ran.exit_code;
  result.out = ran.out;
  result.err = ran.err;
  const auto servers = ParseDriverStatus(DriverBackend(upstream, "nginx"), result);
  if (!servers.ok()) {
    findings->push_back({what, "cannot be read", HostFinding::kNote, std::string(servers.status().message())});
    return;
  }
  std::map<std::string, std::string> settings;
  for (const v1::LbServerFact& server : *servers) {
    settings.insert(server.harmful_settings().begin(), server.harmful_settings().end());
  }
  if (settings.empty()) findings->push_back({what, absl::StrCat(servers->size(), " servers")});
  for (const auto& [setting, value] : settings) findings->push_back(NoteOnSetting(what, setting, value));
}

}  // namespace

std::vector<HostFinding> ExamineBalancerSettings(const ExaminationOptions& options, const HostHands& hands) {
  std::vector<HostFinding> findings;
  std::vector<std::filesystem::path> files = PathsIn(options.nginx_servers);
  std::sort(files.begin(), files.end());
  for (const std::filesystem::path& file : files) {
    if (file.extension() == ".servers") ExamineUpstream(file.stem(), hands, &findings);
  }
  for (const std::string& name : FindHashingWithoutFallback(options.keepalived_configuration)) {
    findings.push_back({"keepalived", absl::StrCat(name, " hashes without a fallback"), HostFinding::kNote,
                        DescribeHarmfulSetting(kHashingScheduler, name).Line()});
  }
  return findings;
}

}  // namespace jettyfleet
