#include "coordinator/http/http_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <boost/beast/ssl/ssl_stream.hpp>
#include <chrono>
#include <future>
#include <optional>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/metrics/exposition.h"
#include "tests/coordinator/verify/described_cluster.h"
#include "tests/testing/pki/test_fleet.h"

namespace jettyfleet {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;
using testing::HasSubstr;

void Greet(const HttpRequest& request, HttpServer::Answered answered) {
  answered({200, "text/plain",
            absl::StrCat(request.peer.has_value() ? DescribeIdentity(request.peer->identity) : "nobody", " asks for ",
                         request.target)});
}

tcp::socket Connect(asio::io_context& io, int port) {
  tcp::socket socket(io);
  socket.connect({asio::ip::address_v4::loopback(), static_cast<uint16_t>(port)});
  return socket;
}

template <typename Stream>
std::string Ask(Stream& stream, http::verb method, const char* target) {
  http::request<http::empty_body> request{method, target, 11};
  request.set(http::field::host, "localhost");
  http::write(stream, request);
  boost::beast::flat_buffer buffer;
  http::response<http::string_body> response;
  http::read(stream, buffer, response);
  return absl::StrCat(response.result_int(), " ", response.body());
}

TEST(HttpServer, RefusesEveryMethodThatWrites) {
  const auto server = HttpServer::Start("127.0.0.1:0", nullptr, Greet);
  ASSERT_TRUE(server.ok()) << server.status();
  asio::io_context io;
  for (const http::verb method : {http::verb::post, http::verb::put, http::verb::patch, http::verb::delete_}) {
    tcp::socket socket = Connect(io, (*server)->port());
    EXPECT_THAT(Ask(socket, method, "/"), testing::StartsWith("405 "));
  }
}

TEST(HttpServer, PlainOnLoopbackOnly) {
  const auto server = HttpServer::Start("127.0.0.1:0", nullptr, Greet);
  ASSERT_TRUE(server.ok()) << server.status();
  asio::io_context io;
  tcp::socket socket = Connect(io, (*server)->port());
  EXPECT_EQ(Ask(socket, http::verb::get, "/a?b=c"), "200 nobody asks for /a?b=c");
  EXPECT_EQ(Ask(socket, http::verb::get, "/again"), "200 nobody asks for /again") << "the connection stays";
  EXPECT_THAT(Ask(socket, http::verb::delete_, "/"), HasSubstr("405"));
  EXPECT_THAT(HttpServer::Start("0.0.0.0:0", nullptr, Greet).status().message(), HasSubstr("not a loopback address"));
  EXPECT_THAT(HttpServer::Start("127.0.0.1", nullptr, Greet).status().message(), HasSubstr("ADDRESS:PORT"));
  const std::string taken = absl::StrCat("127.0.0.1:", (*server)->port());
  EXPECT_THAT(HttpServer::Start(taken, nullptr, Greet).status().message(), HasSubstr("cannot listen on"));
}

TEST(HttpServer, OnlyWhoShowsACertificateOfTheFleet) {
  const TestFleet fleet("lab");
  const TestFleet stranger("lab");
  const TlsMaterial own = fleet.Material(Role::kCoordinator);
  const auto server = HttpServer::Start("127.0.0.1:0", &own, Greet);
  ASSERT_TRUE(server.ok()) << server.status();
  const auto ask = [&](const TlsMaterial* mine) -> std::string {
    asio::io_context io;
    asio::ssl::context context(asio::ssl::context::tls_client);
    if (mine != nullptr) {
      context.use_certificate_chain(asio::buffer(mine->certificate_pem));
      context.use_private_key(asio::buffer(mine->key_pem), asio::ssl::context::pem);
    }
    boost::beast::ssl_stream<tcp::socket> stream(Connect(io, (*server)->port()), context);
    try {
      stream.handshake(asio::ssl::stream_base::client);
      return Ask(stream, http::verb::get, "/");
    } catch (const boost::system::system_error&) {
      return "shut out";
    }
  };
  const TlsMaterial viewer = fleet.Material(Role::kViewer, "prometheus");
  const TlsMaterial other = stranger.Material(Role::kViewer, "prometheus");
  EXPECT_EQ(ask(&viewer), "200 viewer prometheus asks for /");
  EXPECT_EQ(ask(&other), "shut out");
  EXPECT_EQ(ask(nullptr), "shut out");
  ASSERT_TRUE((*server)->Show(fleet.Material(Role::kCoordinator)).ok());
  EXPECT_EQ(ask(&viewer), "200 viewer prometheus asks for /");
}

TEST(HttpServer, BrowsersAreAskedForNoCertificate) {
  const TestFleet fleet("lab");
  const TlsMaterial own = fleet.Material(Role::kCoordinator);
  const auto server = HttpServer::Start("127.0.0.1:0", &own, Greet, HttpCallers::kAnyone);
  ASSERT_TRUE(server.ok()) << server.status();
  asio::io_context io;
  asio::ssl::context context(asio::ssl::context::tls_client);
  boost::beast::ssl_stream<tcp::socket> stream(Connect(io, (*server)->port()), context);
  stream.handshake(asio::ssl::stream_base::client);
  EXPECT_EQ(Ask(stream, http::verb::get, "/"), "200 nobody asks for /");
}

TEST(HttpServer, ABoundedNumberOfConnections) {
  const auto server = HttpServer::Start("127.0.0.1:0", nullptr, Greet);
  ASSERT_TRUE(server.ok()) << server.status();
  asio::io_context io;
  std::vector<tcp::socket> held;
  for (int i = 0; i < 256; ++i) held.push_back(Connect(io, (*server)->port()));
  EXPECT_EQ(Ask(held.back(), http::verb::get, "/"), "200 nobody asks for /");
  tcp::socket more = Connect(io, (*server)->port());
  EXPECT_THROW(Ask(more, http::verb::get, "/"), boost::system::system_error);
}

TEST(HttpServer, AnAnswerMayGoOnUntilWhoAskedIsGone) {
  std::promise<std::pair<HttpRequest, HttpServer::Answered>> asked;
  const auto server = HttpServer::Start("127.0.0.1:0", nullptr, [&](const HttpRequest& request, auto answered) {
    asked.set_value({request, answered});
  });
  ASSERT_TRUE(server.ok()) << server.status();
  asio::io_context io;
  std::optional<tcp::socket> socket = Connect(io, (*server)->port());
  http::request<http::empty_body> request{http::verb::get, "/live", 11};
  request.set(http::field::host, "localhost");
  request.set(http::field::cookie, "a=b");
  http::write(*socket, request);
  const auto [seen, answered] = asked.get_future().get();
  EXPECT_EQ(seen.cookie, "a=b");
  const auto say = [&answered = answered](const std::string& text) {
    answered({200, "text/event-stream", text, {{"X-Own", "yes"}}, /*goes_on=*/true});
  };
  say("one ");
  say("two ");
  std::string got;
  const auto read_until = [&](const std::string& end) { asio::read_until(*socket, asio::dynamic_buffer(got), end); };
  read_until("two ");
  EXPECT_THAT(got, HasSubstr("X-Own: yes"));
  EXPECT_THAT(got, HasSubstr("one "));
  say("three ");
  read_until("three ");
  EXPECT_FALSE(*seen.gone);
  socket.reset();
  for (int i = 0; i < 1000 && !*seen.gone; ++i) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_TRUE(*seen.gone);
  say("to nobody");
}

TEST(Exposition, ANodeNeedNotServeTheApplicationsOfOtherNodes) {
  std::map<std::string, ClusterView> clusters{{"blue", DescribedCluster()}};
  v1::ResourceDescription* const blog = clusters["blue"].description.add_resources();
  blog->set_name("blog");
  blog->set_unit("blog");
  blog->add_nodes("node-03");
  const std::string text = Exposition({clusters, {}, {}, absl::InfinitePast(), absl::InfinitePast(), {}, kAsked});
  EXPECT_THAT(text, HasSubstr("jettyfleet_node_serving{cluster=\"blue\",node=\"node-01\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("jettyfleet_node_serving{cluster=\"blue\",node=\"node-03\"} 0\n"));
}

TEST(Exposition, SaysWhatOnlyWeKnow) {
  std::map<std::string, ClusterView> clusters{{"blue", DescribedCluster()}};
  HostView& away = clusters["blue"].nodes.at("node-03");
  away.connected = false;
  v1::DrillPass pass;
  pass.set_scenario(v1::SCENARIO_EVICT);
  pass.mutable_at()->set_seconds(1700000000);
  clusters["blue"].passed_drills = {pass};
  clusters["blue"].description.add_schedules()->add_scenarios(v1::SCENARIO_STANDBY);
  clusters["a \"b\"\\\n"];
  for (const char* const target : {"web/node-01", "another-clusters/node-01"}) {
    v1::LeaseFact& drain = *clusters["blue"].load_balancers.at("lb-01").report.add_leases();
    drain.set_target(target);
    *drain.mutable_ends_at() = ToProto(kAsked - absl::Minutes(5));
  }
  clusters["blue"].nodes["node-04"].host = "node-04";  // taken out of the cluster
  OperationCounts operations;
  operations.Count({.id = "d-1", .ended = true, .state = v1::OPERATION_STATE_PASSED});
  const std::string text =
      Exposition({clusters, {}, operations, absl::InfinitePast(), absl::FromUnixSeconds(1800000000), {}, kAsked});
  for (const char* const line : {
           "jettyfleet_cluster_healthy{cluster=\"blue\"} 0\n",
           "jettyfleet_cluster_nodes{cluster=\"blue\",state=\"serving\"} 2\n",
           "jettyfleet_cluster_nodes{cluster=\"blue\",state=\"not_serving\"} 0\n",
           "jettyfleet_cluster_nodes{cluster=\"blue\",state=\"unknown\"} 1\n",
           "jettyfleet_node_serving{cluster=\"blue\",node=\"node-03\"} 0\n",
           "jettyfleet_agent_connected{cluster=\"blue\",node=\"node-01\"} 1\n",
           "jettyfleet_leases_overdue{cluster=\"blue\"} 1\n",
           "jettyfleet_operations_total{kind=\"drill\",result=\"passed\"} 1\n",
           "jettyfleet_operations_total{kind=\"rollout\",result=\"failed\"} 0\n",
           "jettyfleet_drill_last_passed_timestamp_seconds{cluster=\"blue\",scenario=\"evict\"} 1700000000\n",
           "jettyfleet_drill_last_passed_timestamp_seconds{cluster=\"blue\",scenario=\"standby\"} 0\n",
           "jettyfleet_certificate_expiry_timestamp_seconds{cluster=\"\",node=\"\"} 1800000000\n",
           "jettyfleet_backup_last_success_timestamp_seconds 0\n",
           "jettyfleet_cluster_healthy{cluster=\"a \\\"b\\\"\\\\\\n\"} ",
       }) {
    EXPECT_THAT(text, HasSubstr(line));
  }
  EXPECT_THAT(text, testing::Not(HasSubstr("node-04")));
}

}  // namespace
}  // namespace jettyfleet
