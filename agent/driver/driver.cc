#include "agent/driver/driver.h"

#include <cstdint>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "agent/addresses.h"
#include "agent/guarded/trusted_program.h"
#include "common/balancer_driver.h"
#include "common/haproxy/server_state.h"
#include "common/harmful_settings.h"
#include "common/maintenance/task_name.h"
#include "common/secrets/request_secrets.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

using Fact = v1::LbServerFact;

constexpr std::size_t kMaxServers = 1024;
constexpr std::size_t kMaxServersInMessage = 10;

// A message may quote this text, and protobuf refuses a string that is not UTF-8.
// A driver's output may also contain the login of the load balancer's API.
std::string Quotable(absl::string_view text) { return OneLine(HideSecrets(text.substr(0, FindInvalidUtf8(text)))); }

// Returns false for a known key with a wrong value. Other keys are left for later versions of the contract.
bool ReadKey(absl::string_view key, absl::string_view value, Fact* fact) {
  uint32_t number = 0;
  const bool is_number = absl::SimpleAtoi(value, &number);
  if (key == "address") {
    fact->set_address(CanonicalAddress(std::string(value)));
    return !fact->address().empty();
  }
  if (key == "port") {
    fact->set_port(number);
    return is_number && number <= UINT16_MAX;
  }
  if (key == "connections") {
    fact->set_current_sessions(number);
    fact->set_connections_unknown(false);
    return is_number;
  }
  if (key == "requests") {
    uint64_t requests = 0;
    const bool is_count = absl::SimpleAtoi(value, &requests);
    fact->set_total_requests(requests);
    // The observer replaces this once it has seen the count stand still.
    fact->set_last_request_s(0);
    return is_count;
  }
  if (key == "health") {
    fact->set_is_down(value == "down" ? v1::ANSWER_YES : v1::ANSWER_NO);
    return value == "up" || value == "down";
  }
  if (key == "backup") {
    fact->set_backup(value == "yes");
    return value == "yes" || value == "no";
  }
  if (key == "source") {
    fact->set_connects_from_host(true);
    return value == "local";
  }
  if (key == kMaxFails || key == kWorkerShutdownTimeout)
    (*fact->mutable_harmful_settings())[std::string(key)] = Quotable(value);
  return true;
}

std::pair<Fact::ServerState, std::string> StateAndStatus(const Fact& fact) {
  if (fact.admin_state() != Fact::ADMIN_STATE_READY) return {Fact::SERVER_STATE_OUT, AdminWord(fact.admin_state())};
  if (fact.is_down() == v1::ANSWER_YES) return {Fact::SERVER_STATE_FAILING, "down"};
  if (fact.is_down() == v1::ANSWER_NO) return {Fact::SERVER_STATE_IN_SERVICE, "up"};
  return {Fact::SERVER_STATE_ENABLED, "enabled"};
}

absl::StatusOr<Fact> ParseServerLine(const std::vector<absl::string_view>& words) {
  Fact fact;
  for (const auto state : {Fact::ADMIN_STATE_READY, Fact::ADMIN_STATE_DRAIN, Fact::ADMIN_STATE_MAINT}) {
    if (words.size() > 1 && words[1] == AdminWord(state)) fact.set_admin_state(state);
  }
  if (!IsDriverName(words[0]) || fact.admin_state() == Fact::ADMIN_STATE_UNSPECIFIED) {
    return absl::InvalidArgumentError("a line must begin with a server's name, followed by ready, drain or maint");
  }
  fact.set_server(std::string(words[0]));
  fact.set_connections_unknown(true);
  for (std::size_t i = 2; i < words.size(); ++i) {
    const std::pair<absl::string_view, absl::string_view> pair = absl::StrSplit(words[i], absl::MaxSplits('=', 1));
    if (!absl::StrContains(words[i], '=') || !ReadKey(pair.first, pair.second, &fact)) {
      return absl::InvalidArgumentError(absl::StrCat("'", Quotable(words[i]), "' is not a valid KEY=VALUE"));
    }
  }
  const auto [state, status] = StateAndStatus(fact);
  fact.set_server_state(state);
  fact.set_status(status);
  return fact;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> DriverCommand(const DriverDirectories& directories, const std::string& backend,
                                                       const std::string& verb, const std::string& server) {
  const std::string driver = DriverOf(backend);
  if (!IsTaskName(driver) || !IsDriverName(WithoutDriver(backend))) {
    return absl::FailedPreconditionError(
        absl::StrCat("'", Quotable(backend), "' does not name a backend and a driver"));
  }
  for (const std::string& directory : {directories.site, directories.shipped}) {
    const std::string path = absl::StrCat(directory, "/", driver);
    const absl::Status trusted = CheckTrustedProgram(path);
    if (absl::IsNotFound(trusted)) continue;
    if (!trusted.ok()) return trusted;
    std::vector<std::string> command = {path, verb, WithoutDriver(backend)};
    if (!server.empty()) command.push_back(server);
    for (const std::string& word : command) {
      // The shipped drivers have no options.
      if (directory == directories.shipped || !absl::StartsWith(word, "-")) continue;
      return absl::FailedPreconditionError(absl::StrCat("driver ", driver, " could take the name '", Quotable(word),
                                                        "' for an option; choose a name that does not begin with '-'"));
    }
    return command;
  }
  return absl::FailedPreconditionError(absl::StrCat("there is no driver ", driver, " in ", directories.site, " or ",
                                                    directories.shipped,
                                                    "; install it, or correct 'driver' in the description"));
}

std::string LastErrorLine(const CommandResult& result) {
  const absl::string_view errors = absl::StripAsciiWhitespace(result.err);
  return Quotable(errors.substr(errors.rfind('\n') + 1));
}

absl::Status CheckDriverResult(const std::string& backend, const CommandResult& result) {
  if (result.Worked()) return absl::OkStatus();
  const std::string driver = absl::StrCat("driver ", DriverOf(backend), ": ");
  if (absl::IsDeadlineExceeded(result.status)) return absl::DeadlineExceededError(driver + "it timed out");
  if (!result.status.ok()) {
    return absl::UnavailableError(
        absl::StrCat(driver, result.status.message(), "; check that the interpreter in its first line is installed"));
  }
  const std::string last_line = LastErrorLine(result);
  if (!last_line.empty()) return absl::UnavailableError(driver + last_line);
  return absl::UnavailableError(result.signal != 0 ? absl::StrCat(driver, "it was killed by signal ", result.signal)
                                                   : absl::StrCat(driver, "it exited with ", result.exit_code));
}

absl::StatusOr<std::vector<Fact>> ParseDriverStatus(const std::string& backend, const CommandResult& result) {
  if (absl::Status ran = CheckDriverResult(backend, result); !ran.ok()) return ran;
  std::vector<Fact> servers;
  std::set<std::string> names;
  for (const absl::string_view line : absl::StrSplit(result.out, '\n')) {
    const std::vector<absl::string_view> words = absl::StrSplit(line, absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
    if (words.empty()) continue;
    absl::StatusOr<Fact> server = ParseServerLine(words);
    if (server.ok() && !names.insert(server->server()).second) {
      server = absl::InvalidArgumentError("that server is listed twice");
    }
    if (servers.size() == kMaxServers) {
      server = absl::InvalidArgumentError(absl::StrCat("at most ", kMaxServers, " servers may be listed"));
    }
    if (!server.ok()) {
      return absl::InvalidArgumentError(absl::StrCat("driver ", DriverOf(backend), " printed '", Quotable(line),
                                                     "', but ", server.status().message(), "; correct the driver"));
    }
    server->set_backend(backend);
    servers.push_back(*std::move(server));
  }
  return servers;
}

std::string ServerNotListed(const std::string& backend, const std::string& server, const std::vector<Fact>& listed) {
  std::vector<std::string> names;
  for (const Fact& fact : listed) {
    if (names.size() < kMaxServersInMessage) names.push_back(fact.server());
  }
  return absl::StrCat("driver ", DriverOf(backend), " has no server ", server, " in ", WithoutDriver(backend),
                      "; it has ", names.empty() ? "none" : absl::StrJoin(names, ", "),
                      names.size() < listed.size() ? " and more" : "");
}

}  // namespace jettyfleet
