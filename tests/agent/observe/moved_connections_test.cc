#include "agent/observe/moved_connections.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;

constexpr char kOne[] = "192.0.2.1";
constexpr char kTwo[] = "192.0.2.2";

class MovedConnectionsTest : public testing::Test {
 protected:
  struct Server {
    std::string address;
    uint32_t connections;
    uint32_t port = 8080;
  };

  std::vector<uint32_t> Read(const std::vector<Server>& servers, absl::Duration later = absl::Seconds(5)) {
    std::vector<v1::LbServerFact> facts;
    for (const Server& server : servers) {
      v1::LbServerFact& fact = facts.emplace_back();
      fact.set_backend("jetty");
      fact.set_server(absl::StrCat("node-0", facts.size()));
      fact.set_address(server.address);
      fact.set_port(server.port);
      fact.set_current_sessions(server.connections);
    }
    moved_.Add(now_ += later, &facts);
    std::vector<uint32_t> counts;
    for (const v1::LbServerFact& fact : facts) counts.push_back(fact.current_sessions());
    return counts;
  }

  absl::Time now_ = absl::UnixEpoch();
  MovedConnections moved_;
};

TEST_F(MovedConnectionsTest, ServersThatKeepTheirAddressesKeepTheirCounts) {
  EXPECT_THAT(Read({{kOne, 3}, {kTwo, 0}}), ElementsAre(3, 0));
  EXPECT_THAT(Read({{kOne, 4}, {kTwo, 1}}), ElementsAre(4, 1));
}

TEST_F(MovedConnectionsTest, TheFormerAddressKeepsTheFewestSinceTheChange) {
  Read({{kTwo, 3}, {kOne, 0}});
  EXPECT_THAT(Read({{kOne, 3}, {kTwo, 0}}), ElementsAre(3, 3));
  EXPECT_THAT(Read({{kOne, 1}, {kTwo, 2}}), ElementsAre(1, 3));
  EXPECT_THAT(Read({{kOne, 9}, {kTwo, 0}}), ElementsAre(9, 1));
  EXPECT_THAT(Read({{kOne, 0}, {kTwo, 0}}), ElementsAre(0, 0));
  EXPECT_THAT(Read({{kOne, 9}, {kTwo, 0}}), ElementsAre(9, 0));
}

TEST_F(MovedConnectionsTest, ABusyServerIsForgottenInTime) {
  Read({{kTwo, 3}, {kOne, 0}});
  Read({{kOne, 3}, {kTwo, 0}});
  EXPECT_THAT(Read({{kOne, 3}, {kTwo, 0}}, MovedConnections::kLasts - absl::Seconds(1)), ElementsAre(3, 3));
  EXPECT_THAT(Read({{kOne, 3}, {kTwo, 0}}, absl::Seconds(1)), ElementsAre(3, 0));
}

TEST_F(MovedConnectionsTest, AServerThatReturnsToItsAddressDoesNotCountTwice) {
  Read({{kOne, 3}});
  Read({{kTwo, 3}});
  EXPECT_THAT(Read({{kOne, 3}}), ElementsAre(3));
}

TEST_F(MovedConnectionsTest, APortIsPartOfTheAddress) {
  Read({{kOne, 3, 8081}, {kOne, 0, 8080}, {kOne, 0, 8082}});
  EXPECT_THAT(Read({{kOne, 3, 8080}, {kOne, 0, 8081}, {kOne, 0, 8082}}), ElementsAre(3, 3, 0));
}

TEST_F(MovedConnectionsTest, ServersWithoutAnAddressGetNothing) {
  Read({{"", 0}, {"", 0}});
  EXPECT_THAT(Read({{kOne, 3}, {"", 0}}), ElementsAre(3, 0));
}

}  // namespace
}  // namespace jettyfleet
