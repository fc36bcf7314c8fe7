#include <initializer_list>
#include <limits>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/observe/lb_observer.h"

namespace jettyfleet {
namespace {

// srv_admin_state: forced, inherited and unresolved-name maintenance; forced and inherited drain. 0x04 only says that
// the configuration disables the server, and stays when it is made ready; 0x40 that its name was set at run time.
constexpr uint32_t kMaintBits = 0x01 | 0x02 | 0x20;
constexpr uint32_t kDrainBits = 0x08 | 0x10;
constexpr uint32_t kMost32 = std::numeric_limits<uint32_t>::max();
constexpr uint32_t kMostWeight = 256;  // HAProxy's own limit
constexpr char kStat[] = "show stat";
constexpr char kStates[] = "show servers state";

using Row = std::vector<std::string>;

// HAProxy quotes a cell that has a comma, a quote or a line break in it, such as what a check was answered. Empty lines
// are no rows.
std::vector<Row> CsvRows(absl::string_view csv) {
  std::vector<Row> rows;
  Row row(1);
  bool is_quoted = false;
  for (std::size_t i = 0; i <= csv.size(); ++i) {
    const char c = i < csv.size() ? csv[i] : '\n';
    if (c == '"') {
      // Twice within quotes, it stands for itself.
      if (is_quoted && i + 1 < csv.size() && csv[i + 1] == '"') {
        row.back() += csv[i++];
      } else {
        is_quoted = !is_quoted;
      }
    } else if (c == ',' && !is_quoted) {
      row.emplace_back();
    } else if (c == '\n' && (!is_quoted || i == csv.size())) {
      if (row.size() > 1 || !row[0].empty()) rows.push_back(std::move(row));
      row.assign(1, "");
    } else {
      row.back() += c;
    }
  }
  return rows;
}

std::string Cell(const Row& row, const std::map<std::string, std::size_t>& columns, const char* name) {
  const auto found = columns.find(name);
  return found == columns.end() || found->second >= row.size() ? "" : row[found->second];
}

std::map<std::string, std::size_t> ColumnsOf(const Row& names) {
  std::map<std::string, std::size_t> columns;
  for (std::size_t i = 0; i < names.size(); ++i) columns[names[i]] = i;
  return columns;
}

absl::Status CheckColumns(const char* what, const std::map<std::string, std::size_t>& columns,
                          std::initializer_list<const char*> needed) {
  for (const char* const name : needed) {
    if (!columns.contains(name)) {
      return absl::InvalidArgumentError(absl::StrCat("HAProxy's ", what, " has no column ", name));
    }
  }
  return absl::OkStatus();
}

// The numbers of one row. What cannot be read must not pass for 0, which would say that a server is free of sessions or
// gets no requests: the first one is kept as an error.
class Numbers {
 public:
  Numbers(const char* what, const Row& row, const std::map<std::string, std::size_t>& columns)
      : what_(what), row_(row), columns_(columns) {}

  uint64_t Get(const char* column, uint64_t most) {
    uint64_t number = 0;
    if (absl::SimpleAtoi(Cell(row_, columns_, column), &number) && number <= most) return number;
    if (status_.ok()) {
      status_ = absl::InvalidArgumentError(
          absl::StrCat("HAProxy's ", what_, " has a ", column, " value that is not a number from 0 to ", most));
    }
    return 0;
  }
  uint32_t Get32(const char* column, uint32_t most) { return static_cast<uint32_t>(Get(column, most)); }

  const absl::Status& status() const { return status_; }

 private:
  const char* const what_;
  const Row& row_;
  const std::map<std::string, std::size_t>& columns_;
  absl::Status status_;
};

using ServerName = std::pair<std::string, std::string>;  // backend, server

// What clients got of one row, a server's or a backend's. Without HTTP there are no statuses, and the cells are empty.
struct ClientErrors {
  bool known = false;
  uint64_t requests = 0;
  uint64_t statuses = 0;  // 5xx
  uint64_t broken = 0;    // connections and answers, among them those whose request another server answered
  uint64_t felt = 0;      // by clients: a backend's row has what HAProxy answered for a broken one as 5xx
};

ClientErrors ReadClientErrors(const Row& row, const std::map<std::string, std::size_t>& columns, Numbers* numbers) {
  constexpr uint64_t kMost = std::numeric_limits<uint64_t>::max();
  const auto number = [&](const char* column) {
    return Cell(row, columns, column).empty() ? 0 : numbers->Get(column, kMost);
  };
  ClientErrors read;
  read.known = columns.contains("hrsp_5xx") && columns.contains("econ") && columns.contains("eresp");
  if (!read.known) return read;
  read.requests = number("stot");
  read.statuses = number("hrsp_5xx");
  read.broken = number("econ") + number("eresp");
  read.felt = Cell(row, columns, "hrsp_5xx").empty() ? read.broken : read.statuses + number("srv_abrt");
  return read;
}

// Reads what a rollout compares between servers. In mode tcp, the cells for statuses are empty.
void ReadResponses(const Row& row, const std::map<std::string, std::size_t>& columns, Numbers* numbers,
                   v1::ClientCount* count) {
  const auto number = [&](const char* column) {
    return Cell(row, columns, column).empty() ? 0 : numbers->Get(column, std::numeric_limits<uint64_t>::max());
  };
  count->set_balanced(number("lbtot"));
  count->set_aborted(number("srv_abrt"));
  if (Cell(row, columns, "hrsp_4xx").empty()) return;
  count->set_status_3xx(number("hrsp_3xx"));
  count->set_status_4xx(number("hrsp_4xx"));
  count->set_responses(number("hrsp_1xx") + number("hrsp_2xx") + number("hrsp_3xx") + number("hrsp_4xx") +
                       number("hrsp_5xx") + number("hrsp_other"));
  if (!Cell(row, columns, "rtime").empty()) count->set_response_ms(numbers->Get32("rtime", kMost32));
}

// A server that tracks another's check has none of its own, and is up and down with that one: its check is that one's.
// They can follow each other in a row; HAProxy refuses a ring.
void FillTrackedChecks(const std::map<ServerName, ServerName>& tracked, std::vector<v1::LbServerFact>* servers) {
  if (tracked.empty()) return;
  std::map<ServerName, const v1::LbServerFact*> by_name;
  for (const v1::LbServerFact& server : *servers) by_name.emplace(ServerName(server.backend(), server.server()), &server);
  for (v1::LbServerFact& server : *servers) {
    auto next = tracked.find({server.backend(), server.server()});
    if (next == tracked.end()) continue;
    ServerName last = next->second;
    for (std::size_t hops = 0; hops < tracked.size() && (next = tracked.find(last)) != tracked.end(); ++hops) {
      last = next->second;
    }
    if (const auto found = by_name.find(last); found != by_name.end() && found->second != &server) {
      server.set_check_status(found->second->check_status());
      server.set_check_code(found->second->check_code());
    }
  }
}

}  // namespace

absl::StatusOr<std::vector<v1::LbServerFact>> ParseShowStat(const std::string& csv) {
  std::vector<v1::LbServerFact> servers;
  std::map<ServerName, ServerName> tracked;
  std::map<std::string, std::string> balance;  // by backend, whose row comes after its servers
  std::map<std::string, ClientErrors> whole;   // the same
  std::map<std::string, std::size_t> columns;
  for (Row& row : CsvRows(csv)) {
    if (absl::StartsWith(row[0], "# ")) {
      row[0].erase(0, 2);
      columns = ColumnsOf(row);
      const absl::Status complete = CheckColumns(
          kStat, columns, {"pxname", "svname", "status", "check_status", "scur", "stot", "lastchg", "type"});
      if (!complete.ok()) return complete;
      continue;
    }
    if (columns.empty()) return absl::InvalidArgumentError("HAProxy's show stat has no header line");
    const std::string type = Cell(row, columns, "type");
    if (type != "1" && type != "2") continue;  // 1: a backend, 2: a server
    Numbers numbers(kStat, row, columns);
    const ClientErrors errors = ReadClientErrors(row, columns, &numbers);
    if (type == "1") {
      if (!numbers.status().ok()) return numbers.status();
      balance[Cell(row, columns, "pxname")] = Cell(row, columns, "algo");
      whole[Cell(row, columns, "pxname")] = errors;
      continue;
    }
    v1::LbServerFact& server = servers.emplace_back();
    server.set_backend(Cell(row, columns, "pxname"));
    server.set_server(Cell(row, columns, "svname"));
    server.set_status(Cell(row, columns, "status"));
    // "* L7OK" while a check is under way.
    server.set_check_status(std::string(absl::StripPrefix(Cell(row, columns, "check_status"), "* ")));
    if (uint32_t code = 0; absl::SimpleAtoi(Cell(row, columns, "check_code"), &code)) server.set_check_code(code);
    server.set_agent_status(std::string(absl::StripPrefix(Cell(row, columns, "agent_status"), "* ")));
    server.set_backup(Cell(row, columns, "bck") == "1");
    server.set_passes_connections_on(Cell(row, columns, "mode") == "tcp");
    const ServerName followed = absl::StrSplit(Cell(row, columns, "tracked"), absl::MaxSplits('/', 1));
    if (!followed.second.empty()) tracked[{server.backend(), server.server()}] = followed;
    if (errors.known) {
      server.mutable_clients()->set_requests(errors.requests);
      server.mutable_clients()->set_errors(errors.statuses + errors.broken);
      ReadResponses(row, columns, &numbers, server.mutable_clients());
    }
    server.set_cookie(Cell(row, columns, "cookie"));
    server.set_current_sessions(numbers.Get32("scur", kMost32));
    server.set_total_requests(numbers.Get("stot", std::numeric_limits<uint64_t>::max()));
    server.set_cumulative_sessions(server.total_requests());
    server.set_check_age_s(numbers.Get32("lastchg", kMost32));
    if (!numbers.status().ok()) return numbers.status();
    int32_t last_request_s = 0;
    if (absl::SimpleAtoi(Cell(row, columns, "lastsess"), &last_request_s) && last_request_s >= -1) {
      server.set_last_request_s(last_request_s);
    }
  }
  if (columns.empty()) return absl::InvalidArgumentError("HAProxy's show stat is empty");
  FillTrackedChecks(tracked, &servers);
  for (v1::LbServerFact& server : servers) {
    server.set_balance(balance[server.backend()]);
    if (!server.has_clients()) continue;
    const ClientErrors& backend = whole[server.backend()];
    server.mutable_clients()->set_backend_requests(backend.requests);
    server.mutable_clients()->set_backend_errors(backend.felt);
  }
  return servers;
}

absl::Status ReadAdminStates(const std::string& text, std::vector<v1::LbServerFact>* servers) {
  std::map<ServerName, v1::LbServerFact*> by_name;
  for (v1::LbServerFact& server : *servers) by_name.emplace(ServerName(server.backend(), server.server()), &server);
  std::map<std::string, std::size_t> columns;
  for (absl::string_view line : absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    if (absl::ConsumePrefix(&line, "# ")) {
      columns = ColumnsOf(absl::StrSplit(line, ' '));
      const absl::Status complete = CheckColumns(
          kStates, columns,
          {"be_name", "srv_name", "srv_addr", "srv_admin_state", "srv_uweight", "srv_iweight", "srv_port"});
      if (!complete.ok()) return complete;
      continue;
    }
    if (columns.empty()) continue;  // the format's version stands first
    const Row row = absl::StrSplit(line, ' ');
    Numbers numbers(kStates, row, columns);
    const uint32_t bits = numbers.Get32("srv_admin_state", kMost32);
    const uint32_t weight = numbers.Get32("srv_uweight", kMostWeight);
    const uint32_t initial_weight = numbers.Get32("srv_iweight", kMostWeight);
    const uint32_t port = numbers.Get32("srv_port", 65535);
    if (!numbers.status().ok()) return numbers.status();
    const auto found = by_name.find({Cell(row, columns, "be_name"), Cell(row, columns, "srv_name")});
    if (found == by_name.end()) continue;
    v1::LbServerFact& server = *found->second;
    server.set_admin_state((bits & kMaintBits) != 0   ? v1::LbServerFact::ADMIN_STATE_MAINT
                           : (bits & kDrainBits) != 0 ? v1::LbServerFact::ADMIN_STATE_DRAIN
                                                      : v1::LbServerFact::ADMIN_STATE_READY);
    // As set at run time: `show stat` has what slow start has made of it.
    server.set_weight(weight);
    server.set_initial_weight(initial_weight);
    server.set_port(port);
    if (const std::string address = Cell(row, columns, "srv_addr"); address != "-") server.set_address(address);
    if (const std::string name = Cell(row, columns, "srv_fqdn"); name != "-") server.set_host_name(name);
  }
  if (columns.empty()) return absl::InvalidArgumentError("HAProxy's show servers state has no header line");
  return absl::OkStatus();
}

}  // namespace jettyfleet
