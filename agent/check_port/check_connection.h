// Answers one connection of a load balancer.
#ifndef JETTYFLEET_AGENT_CHECK_PORT_CHECK_CONNECTION_H_
#define JETTYFLEET_AGENT_CHECK_PORT_CHECK_CONNECTION_H_

#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <memory>
#include <string>

#include "agent/check_port/application_monitor.h"
#include "agent/check_port/check_message.h"

namespace jettyfleet {

// Nothing that the peer sends reaches the application, except at a legacy port. The connection runs on the
// thread of its socket, and keeps itself alive until it is closed or its time is up.
class CheckConnection : public std::enable_shared_from_this<CheckConnection> {
 public:
  CheckConnection(boost::asio::ip::tcp::socket socket, ApplicationMonitor& monitor);

  void Start();
  void Close();
  // Returns true between the arrival of a check and the end of its response.
  bool is_busy() const { return is_busy_; }

 private:
  using Stream = boost::beast::tcp_stream;

  void ReadRequest();
  void Answer(const CheckRequest& request);
  void Respond(const CheckResponse& response);
  void DiscardInput();
  void StartRelay();
  // Writes `bytes` to `to`, and then everything that `from` sends.
  void Relay(Stream& from, Stream& to, std::string& bytes);

  Stream peer_;
  Stream jetty_;
  ApplicationMonitor& monitor_;
  std::string input_;
  std::string output_;
  bool is_head_ = false;
  bool is_busy_ = false;
  // This refers back to the connection, and so keeps it alive until Respond or Close resets it.
  std::shared_ptr<ApplicationMonitor::Waiter> waiter_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_CHECK_PORT_CHECK_CONNECTION_H_
