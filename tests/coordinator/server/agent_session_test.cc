// An agent that says more than the core can take is held back: what it says does not gather in the coordinator's
// memory.
#include "coordinator/server/agent/agent_session.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "common/tls/credentials.h"
#include "coordinator/service/agent_service.h"
#include "tests/testing/pki/test_fleet.h"

namespace jettyfleet {
namespace {

constexpr int kMessages = 64;
constexpr std::size_t kMessageBytes = 1 << 20;

// Counts, on the core thread.
class Listener final : public AgentSessionHandler {
 public:
  absl::Status OnHello(const std::shared_ptr<AgentSession>&, const Identity&, const v1::Hello&) override {
    return absl::OkStatus();
  }
  void OnMessage(const std::shared_ptr<AgentSession>&, const v1::AgentMessage&) override { ++heard; }
  void OnClosed(const std::shared_ptr<AgentSession>&) override {}

  std::atomic<int> heard{0};
};

TEST(AgentSessionTest, ReadsNoFasterThanTheCoreTakes) {
  const TestFleet fleet("lab");
  CoreLoop core(SystemClock());
  DenyList deny_list("");
  CallerGate gate(&deny_list, /*insecure=*/false);
  Listener listener;
  AgentService service(core, gate, listener);
  int port = 0;
  grpc::ServerBuilder builder;
  builder.AddListeningPort("127.0.0.1:0", *CoordinatorCredentials(fleet.Material(Role::kCoordinator)), &port);
  builder.RegisterService(&service);
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();

  const auto stub = v1::AgentService::NewStub(
      grpc::CreateChannel(absl::StrCat("127.0.0.1:", port), *PeerCredentials(fleet.Material(Role::kAgent, "node-01"))));
  grpc::ClientContext context;
  const auto stream = stub->Session(&context);
  std::atomic<int> said{-1};  // until it is connected
  std::thread agent([&] {
    v1::AgentMessage message;
    message.mutable_hello()->set_host("node-01");
    ASSERT_TRUE(stream->Write(message));
    said = 0;
    message.mutable_change()->add_units_gone(std::string(kMessageBytes, 'x'));
    for (; said < kMessages; ++said) ASSERT_TRUE(stream->Write(message));
  });
  // The core is busy with something else, until the agent has come to a stand.
  for (int before = -1; said < 0 || before != said;) {
    before = said;
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
  EXPECT_LT(said, kMessages / 2);

  std::thread thread([&core] { core.Run(); });
  agent.join();
  while (listener.heard < kMessages) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  context.TryCancel();
  stream->Finish();
  server->Shutdown();
  core.Stop();
  thread.join();
}

}  // namespace
}  // namespace jettyfleet
