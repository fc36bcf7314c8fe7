#include "coordinator/probe/alert_query.h"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "common/proto_time.h"
#include "common/render/html.h"
#include "coordinator/probe/traffic_settings.h"
#include "coordinator/probe/traffic_tally.h"
#include "coordinator/probe/user_connection.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kQueryTimeout = absl::Seconds(5);
// This holds some 30,000 alerts.
constexpr uint64_t kLargestAnswerBytes = 8 << 20;
constexpr std::size_t kLongestWarning = 200;
constexpr char kNodePlaceholder[] = "${node}";
// An empty string would not do, because node="" matches every series that lacks the label.
constexpr char kNoNode[] = "jettyfleet-no-node";

// Returns an empty value if there is no such field.
const google::protobuf::Value& Field(const google::protobuf::Value& value, const char* name) {
  const auto& fields = value.struct_value().fields();
  const auto found = fields.find(name);
  return found == fields.end() ? google::protobuf::Value::default_instance() : found->second;
}

AlertSeries SeriesOf(const google::protobuf::Value& metric) {
  std::map<std::string, std::string> labels;
  for (const auto& [name, value] : metric.struct_value().fields()) labels[name] = value.string_value();
  AlertSeries series;
  series.name = labels.contains("alertname") ? labels["alertname"] : labels["__name__"];
  labels.erase("alertname");
  labels.erase("__name__");
  const auto format = [](std::string* out, const auto& label) {
    absl::StrAppend(out, label.first, "=\"", absl::Utf8SafeCEscape(label.second), "\"");
  };
  series.identity = absl::StrCat(series.name, "{", absl::StrJoin(labels, ",", format), "}");
  return series;
}

std::string DescribeFailedQuery(const Answer& answer) {
  // Prometheus answers 400 to a query that it cannot parse, and 422 to one that it cannot evaluate.
  if (answer.status == 400 || answer.status == 422) {
    return absl::StrCat("it rejects the query with status ", answer.status, "; correct the query in the description");
  }
  return absl::StrCat(FailureName(*answer.failure), answer.status == 0 ? "" : absl::StrCat(" ", answer.status),
                      answer.detail.empty() ? "" : absl::StrCat(", ", answer.detail));
}

}  // namespace

absl::StatusOr<std::vector<AlertSeries>> ParseSeries(const std::string& answer) {
  google::protobuf::Value json;
  const bool is_json = google::protobuf::util::JsonStringToMessage(answer, &json).ok();
  const google::protobuf::Value& data = Field(json, "data");
  if (!is_json || Field(json, "status").string_value() != "success" ||
      Field(data, "resultType").string_value() != "vector") {
    return absl::InvalidArgumentError("it did not return a list of series; correct the query in the description");
  }
  for (const google::protobuf::Value& warning : Field(json, "warnings").list_value().values()) {
    // Newer versions add such remarks about the query to complete answers.
    if (absl::StartsWith(warning.string_value(), "PromQL ")) continue;
    return absl::UnavailableError(absl::StrCat("its answer is incomplete (",
                                               absl::CEscape(warning.string_value().substr(0, kLongestWarning)), ")"));
  }
  std::vector<AlertSeries> series;
  for (const google::protobuf::Value& result : Field(data, "result").list_value().values()) {
    series.push_back(SeriesOf(Field(result, "metric")));
  }
  return series;
}

absl::StatusOr<std::vector<AlertSeries>> QueryPrometheus(const std::string& prometheus, const std::string& query) {
  v1::TrafficDescription request;
  request.set_url(AddressOf(absl::StrCat(absl::StripSuffix(prometheus, "/"), "/api/v1/query?query="), query));
  *request.mutable_timeout() = ToProto(kQueryTimeout);
  absl::StatusOr<TrafficSettings> settings = CheckTraffic(request);
  if (!settings.ok()) return settings.status();
  settings->largest_body_bytes = kLargestAnswerBytes;
  settings->kept_body_bytes = kLargestAnswerBytes;
  boost::asio::io_context io;
  const Answer answer = WaitingClient(io, *std::move(settings)).Get("", std::chrono::steady_clock::time_point::max());
  if (answer.failure == RequestFailure::kTooLarge) return absl::ResourceExhaustedError(kTooManySeries);
  if (answer.failure.has_value()) return absl::UnavailableError(DescribeFailedQuery(answer));
  return ParseSeries(answer.body);
}

bool MentionsNode(const std::string& query) { return absl::StrContains(query, kNodePlaceholder); }

std::string QueryForNode(const std::string& query, const std::string& node) {
  std::string name = node.empty() ? kNoNode : node;
  for (char& letter : name) {
    if (!absl::ascii_isalnum(static_cast<unsigned char>(letter)) && letter != '.' && letter != '-') letter = '_';
  }
  return absl::StrReplaceAll(query, {{kNodePlaceholder, name}});
}

}  // namespace jettyfleet
