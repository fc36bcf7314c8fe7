#include "agent/haproxy/configuration.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

using Words = std::vector<std::string>;
using Headers = std::map<std::string, std::string>;

constexpr std::size_t kMaxConfigurationBytes = 16 << 20;
constexpr std::size_t kMaxCommandLineBytes = 1 << 20;
constexpr std::size_t kMaxFiles = 4096;
constexpr std::size_t kMaxHeadersPerBackend = 16;
constexpr std::size_t kMaxHeaderBytes = 256;
constexpr absl::string_view kSections[] = {
    "global", "defaults", "frontend", "backend",     "listen",   "userlist",    "peers",     "resolvers", "mailers",
    "cache",  "program",  "ring",     "http-errors", "fcgi-app", "log-forward", "crt-store", "traces",    "acme"};
constexpr absl::string_view kSecretWords[] = {"auth", "cookie", "token", "key", "secret", "pass"};
constexpr std::pair<absl::string_view, absl::Duration> kTimeUnits[] = {
    {"", absl::Milliseconds(1)}, {"us", absl::Microseconds(1)}, {"ms", absl::Milliseconds(1)}, {"s", absl::Seconds(1)},
    {"m", absl::Minutes(1)},     {"h", absl::Hours(1)},         {"d", absl::Hours(24)}};

char Unescaped(char c) {
  if (c == 'r') return '\r';
  if (c == 'n') return '\n';
  return c == 't' ? '\t' : c;
}

// Splits a line as HAProxy does: a blank in quotes or after a backslash belongs to the word.
Words WordsOf(absl::string_view line) {
  Words words;
  char quote = 0;
  bool in_word = false;
  for (std::size_t i = 0; i < line.size(); ++i) {
    char c = line[i];
    const bool is_escaped = c == '\\' && quote != '\'' && i + 1 < line.size();
    if (is_escaped) {
      c = Unescaped(line[++i]);
    } else if (quote != 0 ? c == quote : c == '"' || c == '\'') {
      quote = quote != 0 ? '\0' : c;
      if (!in_word) words.emplace_back();
      in_word = true;
      continue;
    } else if (quote == 0 && c == '#') {
      break;
    } else if (quote == 0 && absl::ascii_isspace(c)) {
      in_word = false;
      continue;
    }
    if (!in_word) words.emplace_back();
    in_word = true;
    words.back() += c;
  }
  return words;
}

// Returns the word that follows `keyword`, or an empty string.
std::string WordAfter(const Words& words, absl::string_view keyword) {
  const auto found = absl::c_find(words, keyword);
  return found == words.end() || found + 1 == words.end() ? "" : *(found + 1);
}

// HAProxy takes a number without a unit for milliseconds. Text that is not a time gives zero.
absl::Duration TimeOf(absl::string_view text) {
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  uint32_t number = 0;
  if (!absl::SimpleAtoi(text.substr(0, digits), &number)) return absl::ZeroDuration();
  for (const auto& [name, unit] : kTimeUnits) {
    if (text.substr(digits) == name) return number * unit;
  }
  return absl::ZeroDuration();
}

void AddHeader(absl::string_view name, absl::string_view value, Headers* headers) {
  const std::string lower = absl::AsciiStrToLower(name);
  const bool is_secret =
      absl::c_any_of(kSecretWords, [&lower](absl::string_view word) { return absl::StrContains(lower, word); });
  // HAProxy replaces "%[...]" and "${...}" with values that only it knows.
  const bool is_plain = !name.empty() && name.size() + value.size() <= kMaxHeaderBytes &&
                        absl::c_all_of(value, absl::ascii_isprint) && !absl::StrContains(value, "%") &&
                        !absl::StrContains(value, "$");
  if (!is_secret && is_plain && lower != "connection" && headers->size() < kMaxHeadersPerBackend) {
    (*headers)[std::string(name)] = std::string(value);
  }
}

// Before HAProxy 2.2, headers were appended to the version: `option httpchk GET /check HTTP/1.1\r\nHost:\ app`.
void AddHeadersAfterVersion(absl::string_view version, Headers* headers) {
  for (const absl::string_view line : absl::StrSplit(version, '\n')) {
    const std::size_t colon = line.find(':');
    if (colon == absl::string_view::npos) continue;
    AddHeader(line.substr(0, colon), absl::StripAsciiWhitespace(line.substr(colon + 1)), headers);
  }
}

absl::Duration UserTimeoutOf(const Words& server_line, const HaproxyBackend& backend) {
  const std::string own = WordAfter(server_line, "tcp-ut");
  return own.empty() ? backend.default_user_timeout : TimeOf(own);
}

void ReadCheckRequest(const Words& words, const std::string& argument, HaproxyBackend* backend) {
  if (words[0] == "option" && argument == "httpchk" && words.size() > 2) {
    // The path follows the method, if there is one.
    backend->check_path = words[words.size() > 3 ? 3 : 2];
  } else if (words[0] == "http-check" && argument == "send" && !WordAfter(words, "uri").empty()) {
    backend->check_path = WordAfter(words, "uri");
  } else if (words[0] == "http-check" && argument == "expect" && !absl::c_linear_search(words, "!")) {
    if (!absl::SimpleAtoi(WordAfter(words, "status"), &backend->check_status)) backend->check_status = 0;
  }
}

void ReadClientSide(const Words& words, const std::string& argument, HaproxyBackend* section) {
  if (words[0] == "bind") {
    if (section->certificate.empty()) section->certificate = WordAfter(words, "crt");
    for (const absl::string_view address : absl::StrSplit(argument, ','))
      section->binds[std::string(address)] = absl::c_linear_search(words, "ssl");
  } else if (words[0] == "default_backend") {
    section->default_backend = argument;
  } else if (absl::c_linear_search(words, "redirect") && WordAfter(words, "scheme") == "https") {
    section->redirects_to_https = true;
  }
}

void ReadAffinity(const Words& words, const std::string& argument, HaproxyBackend* backend) {
  const std::string& name = words[0];
  if (name == "cookie") backend->affinity_cookie = argument;
  const bool hashes_client = name == "balance" && (argument == "source" || argument == "hash" ||
                                                   argument == "url_param" || absl::StartsWith(argument, "hdr("));
  if (name == "cookie" || name == "stick" || name == "use-server" || hashes_client) backend->has_affinity = true;
}

void ReadDirective(const Words& words, HaproxyBackend* backend) {
  const std::string& name = words[0];
  const std::string argument = words.size() > 1 ? words[1] : "";
  ReadCheckRequest(words, argument, backend);
  ReadClientSide(words, argument, backend);
  ReadAffinity(words, argument, backend);
  if (WordAfter(words, "on-marked-down") == "shutdown-sessions") backend->shuts_down_sessions = true;
  backend->directives.insert(name == "option" ? absl::StrCat("option ", argument) : name);
  if (name == "no" && argument == "option") {
    backend->directives.erase(absl::StrCat("option ", WordAfter(words, "option")));
  } else if (name == "mode") {
    backend->is_http = argument == "http";
  } else if (name == "retry-on") {
    backend->retry_on = {words.begin() + 1, words.end()};
  } else if (name == "timeout" && argument == "server") {
    backend->server_timeout = TimeOf(WordAfter(words, "server"));
  } else if (name == "timeout" && argument == "connect") {
    backend->connect_timeout = TimeOf(WordAfter(words, "connect"));
  } else if (name == "default-server") {
    backend->default_user_timeout = UserTimeoutOf(words, *backend);
  } else if (name == "server") {
    backend->user_timeouts[argument] = UserTimeoutOf(words, *backend);
  } else if (name == "option" && argument == "httpchk" && words.size() > 4) {
    AddHeadersAfterVersion(words[4], &backend->check_headers);
  } else if (name == "http-check" && argument == "send") {
    for (std::size_t i = 2; i + 2 < words.size(); ++i) {
      if (words[i] == "hdr") AddHeader(words[i + 1], words[i + 2], &backend->check_headers);
    }
  }
}

// HAProxy reads the files of a directory that end in ".cfg" and are not hidden, in the order of their names.
absl::StatusOr<std::set<std::string>> FilesAt(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return std::set<std::string>{path};
  std::set<std::string> files;
  std::filesystem::directory_iterator entry(path, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    std::error_code ignored;
    if (!absl::EndsWith(name, ".cfg") || absl::StartsWith(name, ".") || !entry->is_regular_file(ignored)) continue;
    files.insert(entry->path().string());
    if (files.size() > kMaxFiles) {
      return absl::OutOfRangeError(absl::StrCat(path, " has more than ", kMaxFiles, " configuration files"));
    }
  }
  if (error) return absl::UnavailableError(absl::StrCat(path, ": ", error.message()));
  return files;
}

}  // namespace

HaproxyConfiguration ParseHaproxyConfiguration(absl::string_view text) {
  HaproxyConfiguration configuration;
  std::map<std::string, HaproxyBackend> defaults;
  std::string last_defaults;
  HaproxyBackend* section = nullptr;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const Words words = WordsOf(line);
    if (words.empty()) continue;
    const std::string name = words.size() > 1 && words[1] != "from" ? words[1] : "";
    if (words[0] == "stats" && name == "socket" && configuration.admin_socket.empty()) {
      const std::string address(absl::StripPrefix(WordAfter(words, "socket"), "unix@"));
      if (absl::StartsWith(address, "/")) configuration.admin_socket = address;
    }
    if (words[0] == "crt-base") configuration.certificate_base = name;
    if (!absl::c_linear_search(kSections, words[0])) {
      if (section != nullptr) ReadDirective(words, section);
      continue;
    }
    const std::string parent = WordAfter(words, "from");
    section = nullptr;
    if (words[0] == "defaults") {
      HaproxyBackend inherited = parent.empty() ? HaproxyBackend() : defaults[parent];
      last_defaults = name;
      section = &(defaults[name] = std::move(inherited));
    } else if (words[0] == "backend" || words[0] == "listen") {
      section = &(configuration.backends[name] = defaults[parent.empty() ? last_defaults : parent]);
    } else if (words[0] == "frontend") {
      section = &(configuration.frontends[name] = defaults[parent.empty() ? last_defaults : parent]);
    }
  }
  return configuration;
}

std::vector<std::string> ConfigurationPathsIn(const std::vector<std::string>& argv) {
  std::vector<std::string> paths;
  for (std::size_t i = 0; i + 1 < argv.size(); ++i) {
    if (argv[i] == "-f") paths.push_back(argv[++i]);
  }
  return paths;
}

absl::StatusOr<std::vector<std::string>> ConfigurationPathsOf(pid_t haproxy) {
  const absl::StatusOr<std::string> command =
      ReadSmallFile(absl::StrCat("/proc/", haproxy, "/cmdline"), kMaxCommandLineBytes);
  if (!command.ok()) return command.status();
  std::vector<std::string> paths = ConfigurationPathsIn(absl::StrSplit(*command, '\0'));
  if (paths.empty()) return absl::NotFoundError(absl::StrCat("process ", haproxy, " was not started with -f"));
  return paths;
}

absl::StatusOr<HaproxyConfiguration> ReadHaproxyConfiguration(const std::vector<std::string>& paths) {
  std::string text;
  for (const std::string& path : paths) {
    const absl::StatusOr<std::set<std::string>> files = FilesAt(path);
    if (!files.ok()) return files.status();
    for (const std::string& file : *files) {
      const absl::StatusOr<std::string> content = ReadSmallFile(file, kMaxConfigurationBytes);
      if (!content.ok()) return content.status();
      absl::StrAppend(&text, *content, "\n");
      if (text.size() > kMaxConfigurationBytes) {
        return absl::OutOfRangeError(
            absl::StrCat("HAProxy's configuration is larger than ", kMaxConfigurationBytes >> 20, " MiB"));
      }
    }
  }
  return ParseHaproxyConfiguration(text);
}

absl::StatusOr<HaproxyConfiguration> ReadHaproxyConfigurationOf(pid_t haproxy) {
  const absl::StatusOr<std::vector<std::string>> paths = ConfigurationPathsOf(haproxy);
  if (!paths.ok()) return paths.status();
  return ReadHaproxyConfiguration(*paths);
}

}  // namespace jettyfleet
