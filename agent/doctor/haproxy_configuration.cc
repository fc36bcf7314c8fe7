#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/doctor/host_examination.h"

namespace jettyfleet {
namespace {

using Words = std::vector<absl::string_view>;

std::vector<Words> LinesOf(const std::string& configuration) {
  std::vector<Words> lines;
  for (const absl::string_view raw : absl::StrSplit(configuration, '\n')) {
    Words words = absl::StrSplit(raw.substr(0, raw.find('#')), absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
    if (!words.empty()) lines.push_back(std::move(words));
  }
  return lines;
}

const std::set<absl::string_view> kSections = {
    "backend", "cache",       "crt-store", "defaults", "fcgi-app", "frontend",  "global", "http-errors",
    "listen",  "log-forward", "mailers",   "peers",    "program",  "resolvers", "ring",   "userlist"};

struct Section {
  std::string backend;  // empty: no section with servers
  bool is_http = false;
  bool has_servers = false;
  bool gives_servers_up = true;  // each of them has tcp-ut; HAProxy 2.6 does not take it from default-server
  std::set<std::string> settings;

  void Read(const Words& words) {
    const std::string first_two = absl::StrCat(words[0], " ", words.size() > 1 ? words[1] : "");
    if (words[0] == "mode") is_http = first_two == "mode http";
    if (words[0] == "option") settings.insert(first_two);
    if (words[0] == "srvtcpka-idle") settings.insert("srvtcpka-idle");
    if (words[0] == "retry-on" &&
        (absl::c_linear_search(words, "empty-response") || absl::c_linear_search(words, "all-retryable-errors"))) {
      settings.insert("retry-on");
    }
    if (words[0] != "server") return;
    has_servers = true;
    gives_servers_up = gives_servers_up && absl::c_linear_search(words, "tcp-ut");
  }

  bool WaitsForDeadNodes() const {
    if (backend.empty() || !is_http || !has_servers) return false;
    for (const char* const needed : {"option redispatch", "option srvtcpka", "srvtcpka-idle", "retry-on"}) {
      if (!settings.contains(needed)) return true;
    }
    return !gives_servers_up;
  }
};

}  // namespace

std::string AdminSocketIn(const std::string& configuration) {
  for (const Words& words : LinesOf(configuration)) {
    const bool names_one = words.size() > 2 && words[0] == "stats" && words[1] == "socket";
    if (!names_one) continue;
    const absl::string_view path = absl::StripPrefix(words[2], "unix@");
    if (absl::StartsWith(path, "/")) return std::string(path);
  }
  return "";
}

std::vector<std::string> BackendsThatWaitForDeadNodes(const std::string& configuration) {
  std::vector<std::string> waiting;
  Section defaults;
  Section section;
  const auto end = [&] {
    if (section.WaitsForDeadNodes()) waiting.push_back(section.backend);
  };
  bool are_defaults = false;
  for (const Words& words : LinesOf(configuration)) {
    if (!kSections.contains(words[0])) {
      (are_defaults ? defaults : section).Read(words);
      continue;
    }
    end();
    are_defaults = words[0] == "defaults";
    if (are_defaults) defaults = Section();
    section = defaults;
    const bool has_servers = words[0] == "backend" || words[0] == "listen";
    if (has_servers && words.size() > 1) section.backend = std::string(words[1]);
  }
  end();
  return waiting;
}

}  // namespace jettyfleet
