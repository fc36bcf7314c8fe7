#include "agent/haproxy/blocking_socket.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kLongestAnswer = 4 << 20;
constexpr timeval kSocketTimeout = {.tv_sec = 3, .tv_usec = 0};

}  // namespace

std::string AskHaproxyAndWait(const std::string& path, const std::string& command, std::string* error) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) {
    *error = "its path is too long";
    return "";
  }
  std::memcpy(address.sun_path, path.data(), path.size());
  const UniqueFd fd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    setsockopt(fd.get(), SOL_SOCKET, option, &kSocketTimeout, sizeof kSocketTimeout);
  const std::string line = absl::StrCat(command, "\n");
  if (connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) < 0 ||
      write(fd.get(), line.data(), line.size()) != static_cast<ssize_t>(line.size())) {
    *error = std::strerror(errno);
    return "";
  }
  std::string answer;
  char piece[4096];
  for (ssize_t got = 0; answer.size() < kLongestAnswer && (got = read(fd.get(), piece, sizeof piece)) > 0;) {
    answer.append(piece, static_cast<std::size_t>(got));
  }
  return answer;
}

}  // namespace jettyfleet
