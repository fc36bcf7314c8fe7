// What an earlier coordinator has stored is there for this one, whole.
#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/file.h"
#include "common/tls/credentials.h"
#include "coordinator/coordinator.h"
#include "proto/fleet_service.grpc.pb.h"
#include "tests/testing/files/fixture.h"
#include "tests/testing/files/temporary_directory.h"
#include "tests/testing/pki/test_fleet.h"

namespace jettyfleet {
namespace {

constexpr char kDrill[] = "d-20261220-032608-3e69";
constexpr uint64_t kEpoch = 1'797'737'119;

class EarlierVersionTest : public testing::Test {
 protected:
  EarlierVersionTest() {
    const TlsMaterial own = fleet_.Material(Role::kCoordinator);
    std::filesystem::create_directory(settings_.pki);
    std::filesystem::create_directory(settings_.state);
    std::filesystem::permissions(settings_.state, std::filesystem::perms::owner_all);
    EXPECT_TRUE(WriteNewFile(settings_.pki + "/ca.pem", own.ca_pem, 0600).ok());
    EXPECT_TRUE(WriteNewFile(settings_.pki + "/cert.pem", own.certificate_pem, 0600).ok());
    EXPECT_TRUE(WriteNewFile(settings_.pki + "/key.pem", own.key_pem, 0600).ok());
  }

  void PutJournal(const std::string& content) {
    EXPECT_TRUE(WriteNewFile(settings_.state + "/journal.db", content, 0600).ok());
  }

  // Starts on that journal. No agent connects, so that what is taken up goes on waiting.
  std::string TakenUpFrom(const char* journal) {
    PutJournal(Fixture("killed-half-way", journal));
    Start();
    grpc::ClientContext context;
    v1::GetStatusResponse status;
    const bool answered = stub_ != nullptr && stub_->GetStatus(&context, {}, &status).ok();
    return answered && status.clusters_size() == 1 ? status.clusters(0).running_operation() : "no status";
  }

  void Start() {
    coordinator_.reset();
    auto started = Coordinator::Start(settings_);
    ASSERT_TRUE(started.ok()) << started.status();
    coordinator_ = *std::move(started);
    const auto credentials = PeerCredentials(fleet_.Material(Role::kOperator, "alice"));
    stub_ = v1::FleetService::NewStub(
        grpc::CreateChannel(absl::StrCat("127.0.0.1:", coordinator_->port()), credentials.value()));
  }

  const TestFleet fleet_{"test"};
  const TemporaryDirectory directory_;
  const CoordinatorSettings settings_ = {
      .listen = "127.0.0.1:0", .pki = directory_ / "pki", .state = directory_ / "state", .host = "elsewhere"};
  std::unique_ptr<Coordinator> coordinator_;
  std::unique_ptr<v1::FleetService::Stub> stub_;
};

TEST_F(EarlierVersionTest, TheJournalOpensWholeAndItsEpochGoesOn) {
  PutJournal(Fixture("version-0.1", "journal.db"));
  for (uint64_t start = 1; start <= 2; ++start) {
    SCOPED_TRACE(start);
    Start();
    grpc::ClientContext status_context;
    v1::GetStatusResponse status;
    ASSERT_TRUE(stub_->GetStatus(&status_context, {}, &status).ok());
    EXPECT_EQ(status.epoch(), kEpoch + start);
    ASSERT_EQ(status.clusters_size(), 1);
    EXPECT_EQ(status.clusters(0).cluster(), "u");
    EXPECT_EQ(status.clusters(0).description().resources(0).unit(), "jetty9");
    EXPECT_EQ(status.clusters(0).description().load_balancers(0).host(), "lb-01");

    grpc::ClientContext drill_context;
    v1::GetOperationRequest request;
    request.set_operation_id(kDrill);
    request.set_with_seconds(true);
    v1::OperationReport drill;
    const grpc::Status found = stub_->GetOperation(&drill_context, request, &drill);
    ASSERT_TRUE(found.ok()) << found.error_message();
    EXPECT_EQ(drill.state(), v1::OPERATION_STATE_PASSED);
    ASSERT_EQ(drill.nodes_size(), 1);
    EXPECT_EQ(drill.nodes(0).node(), "node-01");
    EXPECT_TRUE(drill.has_seconds());

    grpc::ClientContext events_context;
    const auto stream = stub_->ListEvents(&events_context, {});
    int events = 0;
    for (v1::ListEventsResponse event; stream->Read(&event);) ++events;
    EXPECT_TRUE(stream->Finish().ok());
    EXPECT_GE(events, 102);
  }
}

TEST_F(EarlierVersionTest, AnApplyThatWasKilledHalfWayIsTakenUp) {
  EXPECT_EQ(TakenUpFrom("apply.db"), "a-20261226-062445-dcd2");
}

TEST_F(EarlierVersionTest, ADrillThatWasKilledHalfWayIsTakenUp) {
  EXPECT_EQ(TakenUpFrom("drill.db"), "d-20261226-062545-d853");
}

}  // namespace
}  // namespace jettyfleet
