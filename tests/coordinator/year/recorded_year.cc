#include "tests/coordinator/year/recorded_year.h"

#include <grpcpp/server_builder.h>

#include <iostream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr absl::CivilDay kFirst(2026, 1, 1);

v1::OperationReport Ended(const std::string& cluster, absl::CivilDay day, const std::string& kind) {
  const absl::Time began = absl::FromCivil(day, absl::UTCTimeZone()) + absl::Hours(2);
  v1::OperationReport report;
  report.set_id(absl::StrCat(kind, "-", absl::FormatCivilTime(day), "-", cluster));
  report.set_state(v1::OPERATION_STATE_PASSED);
  v1::DrillSpec& spec = *report.mutable_spec();
  spec.set_cluster(cluster);
  spec.set_resource("jetty");
  spec.set_scenario(v1::SCENARIO_EVICT);
  spec.set_who("operator ann");
  *report.mutable_began_at() = ToProto(began);
  *report.mutable_ended_at() = ToProto(began + absl::Minutes(4));
  report.mutable_traffic()->set_requests(12'000);
  for (int i = 1; i <= 3; ++i) {
    v1::NodeReport& node = *report.add_nodes();
    node.set_node(absl::StrCat(cluster, "-node-0", i));
    *node.mutable_began_at() = report.began_at();
    *node.mutable_return_lb() = ToProto(absl::Seconds(10 + i + day.day()));
  }
  return report;
}

v1::OperationReport PatchNight(const std::string& cluster, absl::CivilDay day) {
  v1::OperationReport report = Ended(cluster, day, "r");
  report.mutable_spec()->set_scenario(v1::SCENARIO_ROLLOUT);
  report.mutable_spec()->mutable_rollout()->mutable_task()->set_name("os-update");
  return report;
}

}  // namespace

// Hands the calls to the core, as the coordinator's own does behind its gate.
class RecordedYear::Service final : public v1::YearService::CallbackService {
 public:
  Service(CoreLoop& core, YearDesk& desk) : core_(core), desk_(desk) {}

  grpc::ServerWriteReactor<v1::ReadYearResponse>* ReadYear(grpc::CallbackServerContext*,
                                                           const v1::ReadYearRequest* request) override {
    const auto stream = YearDesk::Stream::Make();
    core_.Post([this, stream, request = *request] { desk_.Read(request, stream); });
    return stream.get();
  }

 private:
  CoreLoop& core_;
  YearDesk& desk_;
};

RecordedYear::RecordedYear(int clusters) {
  clock_.now = absl::FromCivil(kFirst, absl::UTCTimeZone());
  desk_ = std::make_unique<YearDesk>(Desk{core_, registry_, clock_}, history_, notes_, "lab",
                                     [this](const std::string&, v1::OperationReport* report) {
                                       *report = newest_;
                                       return absl::OkStatus();
                                     });
  desk_->Start();
  for (int i = 1; i <= clusters; ++i) registry_.Expect(absl::StrFormat("cluster-%03d", i));
  for (absl::CivilDay day = kFirst; day.year() == kFirst.year(); ++day) {
    clock_.now = absl::FromCivil(day + 1, absl::UTCTimeZone());
    for (int i = 1; i <= clusters; ++i) {
      const std::string cluster = absl::StrFormat("cluster-%03d", i);
      if (i % 20 != 0 && (day - kFirst) % 7 == 0) Record(Ended(cluster, day, "d"));
      if (day.day() != 10) continue;
      v1::OperationReport night = PatchNight(cluster, day);
      if (day.month() == 3) {
        night.set_state(v1::OPERATION_STATE_FAILED);
        night.set_reason("node-02 does not answer HTTP 200 after the task");
      }
      Record(night);
      if (day.month() != 3) continue;
      v1::OperationReport back = Ended(cluster, day, "b");
      back.mutable_spec()->set_scenario(v1::SCENARIO_ROLLOUT);
      back.mutable_spec()->mutable_rollout()->set_rolls_back(night.id());
      Record(back);
    }
  }
  service_ = std::make_unique<Service>(core_, *desk_);
  grpc::ServerBuilder builder;
  builder.RegisterService(service_.get());
  server_ = builder.BuildAndStart();
  thread_ = std::thread([this] { core_.Run(); });
}

RecordedYear::~RecordedYear() {
  server_->Shutdown();
  core_.Stop();
  thread_.join();
}

void RecordedYear::Record(const v1::OperationReport& report) {
  newest_ = report;
  desk_->OnEnded(report.id());
}

v1::YearReport RecordedYear::Read(absl::Time since, absl::Time until) {
  v1::ReadYearRequest request;
  *request.mutable_since() = ToProto(since);
  *request.mutable_until() = ToProto(until);
  const auto stub = v1::YearService::NewStub(server_->InProcessChannel({}));
  grpc::ClientContext context;
  const auto stream = stub->ReadYear(&context, request);
  v1::YearReport report;
  v1::ReadYearResponse response;
  while (stream->Read(&response)) report.MergeFrom(response.part());
  if (const grpc::Status status = stream->Finish(); !status.ok()) std::cerr << status.error_message() << "\n";
  return report;
}

}  // namespace jettyfleet
