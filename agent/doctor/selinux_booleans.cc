#include "agent/doctor/selinux_booleans.h"

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

struct NeededBoolean {
  const char* program;
  const char* name;
  const char* effect;
};

constexpr NeededBoolean kNeededBooleans[] = {
    {"haproxy", "haproxy_connect_any", "HAProxy cannot reach a check port, nor a node on a port such as 8081 or 8983"},
    {"nginx", "httpd_can_network_connect",
     "nginx reaches no node, or with httpd_can_network_relay only ports such as 8080"},
    {"httpd", "httpd_can_network_connect",
     "Apache reaches no node, or with httpd_can_network_relay only ports such as 8080"},
};

}  // namespace

std::vector<HostFinding> ExamineSelinuxBooleans(const HostHands& hands) {
  std::vector<HostFinding> findings;
  if (!absl::StartsWith(hands.run({"getenforce"}).out, "Enforcing")) return findings;
  for (const NeededBoolean& needed : kNeededBooleans) {
    if (absl::IsNotFound(hands.run({needed.program, "-v"}).status)) continue;
    const std::string what = absl::StrCat("SELinux boolean ", needed.name);
    // The answer looks like "NAME --> off".
    const std::string answer(absl::StripAsciiWhitespace(hands.run({"getsebool", needed.name}).out));
    if (absl::EndsWith(answer, " off")) {
      findings.push_back({what, "off", HostFinding::kNote,
                          absl::StrCat(needed.effect, "; to allow it, run: setsebool -P ", needed.name, " on")});
    } else {
      findings.push_back({what, absl::EndsWith(answer, " on") ? "on" : "not known"});
    }
  }
  return findings;
}

}  // namespace jettyfleet
