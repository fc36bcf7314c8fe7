#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

#include "agent/sockets/listeners.h"
#include "tests/testing/agent/loopback_listener.h"

namespace jettyfleet {
namespace {

using testing::IsEmpty;
using testing::IsSupersetOf;
using testing::UnorderedElementsAre;

// Another process of this program with a connection to `server`, and perhaps with that one's own socket.
class Other {
 public:
  Other(const LoopbackListener& server, bool listens) {
    int told[2];
    if (pipe(told) != 0) std::abort();
    pid_ = fork();
    if (pid_ == 0) {
      if (!listens) close(server.fd());
      sockaddr_in address = {};
      address.sin_family = AF_INET;
      address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
      address.sin_port = htons(server.port());
      const int held = socket(AF_INET, SOCK_STREAM, 0);
      const bool connected = connect(held, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
      if (connected && write(told[1], "c", 1) == 1) pause();
      _exit(0);
    }
    close(told[1]);
    char byte = 0;
    EXPECT_EQ(read(told[0], &byte, 1), 1) << "it is not connected";
    close(told[0]);
  }
  ~Other() { End(); }
  Other(const Other&) = delete;
  Other& operator=(const Other&) = delete;

  void End() {
    if (pid_ <= 0) return;
    kill(pid_, SIGKILL);
    waitpid(pid_, nullptr, 0);
    pid_ = 0;
  }
  pid_t pid() const { return pid_; }

 private:
  pid_t pid_ = 0;
};

TEST(ConnectionsTest, OfProcessesThatListenNoMore) {
  const LoopbackListener server;
  Other earlier(server, /*listens=*/false);
  const Other neighbour(server, /*listens=*/true);
  EXPECT_THAT(OthersOfProgram(getpid()), IsSupersetOf({earlier.pid(), neighbour.pid()}));
  std::vector<pid_t> processes = {earlier.pid(), neighbour.pid()};
  const std::pair<std::string, uint32_t> end("127.0.0.1", server.port());
  auto left = LeftConnections({server.port()}, &processes);
  ASSERT_TRUE(left.ok()) << left.status();
  EXPECT_THAT(*left, UnorderedElementsAre(std::pair(end, 1u)));
  EXPECT_THAT(*LeftConnections({1}, &processes), IsEmpty());
  earlier.End();
  EXPECT_THAT(*LeftConnections({server.port()}, &processes), IsEmpty());
  EXPECT_THAT(processes, UnorderedElementsAre(neighbour.pid()));
}

TEST(ConnectionsTest, NobodyIsOfAProgramThatIsNotThere) { EXPECT_THAT(OthersOfProgram(0), IsEmpty()); }

}  // namespace
}  // namespace jettyfleet
