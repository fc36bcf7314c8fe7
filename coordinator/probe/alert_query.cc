#include "coordinator/probe/alert_query.h"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <set>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "common/proto_time.h"
#include "common/render/html.h"
#include "coordinator/probe/traffic_settings.h"
#include "coordinator/probe/traffic_tally.h"
#include "coordinator/probe/user_connection.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kPatience = absl::Seconds(5);
// More than that are not named.
constexpr int kMostNamed = 5;

using Fields = google::protobuf::Map<std::string, google::protobuf::Value>;

// Nothing where there is no such field.
const google::protobuf::Value& Field(const google::protobuf::Value& value, const std::string& name) {
  const Fields& fields = value.struct_value().fields();
  const auto found = fields.find(name);
  return found == fields.end() ? google::protobuf::Value::default_instance() : found->second;
}

std::string NameOfSeries(const google::protobuf::Value& series) {
  for (const char* const label : {"alertname", "__name__"}) {
    const std::string& name = Field(Field(series, "metric"), label).string_value();
    if (!name.empty()) return name;
  }
  return "a series without a name";
}

}  // namespace

std::string FiringIn(const std::string& answer) {
  google::protobuf::Value read;
  const bool is_json = google::protobuf::util::JsonStringToMessage(answer, &read).ok();
  const google::protobuf::Value& data = Field(read, "data");
  if (!is_json || Field(read, "status").string_value() != "success" ||
      Field(data, "resultType").string_value() != "vector") {
    return "Prometheus gave no list of series; correct alerts.none_of in the description";
  }
  std::set<std::string> names;
  for (const google::protobuf::Value& series : Field(data, "result").list_value().values()) {
    names.insert(NameOfSeries(series));
  }
  return names.empty() ? "" : absl::StrCat("Prometheus says that this fires: ", absl::StrJoin(names, ", "));
}

std::string AskAlerts(const v1::AlertsDescription& alerts) {
  v1::TrafficDescription question;
  question.set_url(AddressOf(absl::StrCat(absl::StripSuffix(alerts.prometheus(), "/"), "/api/v1/query?query="),
                             absl::StrCat("topk(", kMostNamed, ", ", alerts.none_of(), ")")));
  *question.mutable_timeout() = ToProto(kPatience);
  absl::StatusOr<TrafficSettings> settings = CheckTraffic(question);
  if (!settings.ok()) return std::string(settings.status().message());
  boost::asio::io_context io;
  const Answer answer = WaitingClient(io, *std::move(settings)).Get("", std::chrono::steady_clock::time_point::max());
  if (!answer.failure.has_value()) return FiringIn(answer.body);
  return absl::StrCat("Prometheus at ", alerts.prometheus(),
                      " cannot be asked what fires: ", FailureName(*answer.failure),
                      answer.status == 0 ? "" : absl::StrCat(" ", answer.status),
                      answer.detail.empty() ? "" : absl::StrCat(", ", answer.detail));
}

}  // namespace jettyfleet
