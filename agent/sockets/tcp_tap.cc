#include "agent/sockets/tcp_tap.h"

#include <arpa/inet.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <functional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxPorts = 64;
constexpr int kMaxPacketsPerRead = 512;
constexpr std::size_t kFingerprintBytes = 48;
// The headers of IP and TCP have at most 60 bytes each.
constexpr uint32_t kCopiedBytes = 120 + kFingerprintBytes;

// "PRI " begins HTTP/2, and the last two begin the versions of the PROXY protocol.
constexpr const char* kRequestBeginnings[] = {"GET ", "POST", "PUT ", "HEAD", "DELE",    "OPTI",
                                              "PATC", "PROP", "PRI ", "PROX", "\r\n\r\n"};
constexpr uint32_t kTlsHandshakeBeginnings[] = {0x160301, 0x160303};

void AcceptIfEqual(uint32_t value, std::vector<sock_filter>* code) {
  code->push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, 1));
  code->push_back(BPF_STMT(BPF_RET | BPF_K, kCopiedBytes));
}

std::vector<sock_filter> ArrivalFilter(int family, const std::set<uint16_t>& ports) {
  std::vector<sock_filter> code;
  // X becomes the offset of the TCP header. Only a raw socket of IPv4 gets the IP header before it.
  if (family == AF_INET) {
    code.push_back(BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0));
  } else {
    code.push_back(BPF_STMT(BPF_LDX | BPF_IMM, 0));
  }
  // A matching destination port jumps over the remaining comparisons and the drop.
  code.push_back(BPF_STMT(BPF_LD | BPF_H | BPF_IND, 2));
  auto remaining = static_cast<uint8_t>(ports.size());
  for (const uint16_t port : ports) code.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, port, remaining--, 0));
  code.push_back(BPF_STMT(BPF_RET | BPF_K, 0));

  code.push_back(BPF_STMT(BPF_LD | BPF_B | BPF_IND, 13));
  code.push_back(BPF_STMT(BPF_ALU | BPF_AND | BPF_K, TH_SYN | TH_ACK));
  AcceptIfEqual(TH_SYN, &code);

  // X moves on to the data. The kernel drops a segment that is too short for the load of its first four bytes.
  code.push_back(BPF_STMT(BPF_LD | BPF_B | BPF_IND, 12));
  code.push_back(BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 0xf0));
  code.push_back(BPF_STMT(BPF_ALU | BPF_RSH | BPF_K, 2));
  code.push_back(BPF_STMT(BPF_ALU | BPF_ADD | BPF_X, 0));
  code.push_back(BPF_STMT(BPF_MISC | BPF_TAX, 0));
  code.push_back(BPF_STMT(BPF_LD | BPF_W | BPF_IND, 0));
  for (const char* const beginning : kRequestBeginnings) {
    uint32_t word = 0;
    std::memcpy(&word, beginning, sizeof word);
    AcceptIfEqual(ntohl(word), &code);
  }
  code.push_back(BPF_STMT(BPF_ALU | BPF_RSH | BPF_K, 8));
  for (const uint32_t beginning : kTlsHandshakeBeginnings) AcceptIfEqual(beginning, &code);
  code.push_back(BPF_STMT(BPF_RET | BPF_K, 0));
  return code;
}

// Leaves out what differs between two runs of one health check: the query, TLS's random bytes, and PROXY's ports.
std::size_t FingerprintOf(absl::string_view data) {
  const bool is_http = !data.empty() && absl::ascii_isupper(data[0]) && !absl::StartsWith(data, "PROX");
  const std::size_t length = is_http ? std::min(data.find_first_of("?\r\n"), kFingerprintBytes) : 3;
  return std::hash<std::string>()(std::string(data.substr(0, length)));
}

TcpArrival::Protocol ProtocolOf(absl::string_view data) {
  if (data.empty() || absl::StartsWith(data, "PROX") || data[0] == '\r') return TcpArrival::Protocol::kUnknown;
  const bool is_http1 = absl::ascii_isupper(data[0]) && !absl::StartsWith(data, "PRI ");
  return is_http1 ? TcpArrival::Protocol::kPlainHttp1 : TcpArrival::Protocol::kTlsOrHttp2;
}

std::string PeerAddress(const sockaddr_storage& peer) {
  char text[INET6_ADDRSTRLEN] = {};
  if (peer.ss_family == AF_INET) {
    inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in&>(peer).sin_addr, text, sizeof text);
  } else {
    inet_ntop(AF_INET6, &reinterpret_cast<const sockaddr_in6&>(peer).sin6_addr, text, sizeof text);
  }
  return text;
}

absl::Time ReceivedAt(const msghdr& message) {
  const cmsghdr* const control = CMSG_FIRSTHDR(&message);
  if (control == nullptr || control->cmsg_type != SCM_TIMESTAMP) return absl::Now();
  timeval time = {};
  std::memcpy(&time, CMSG_DATA(control), sizeof time);
  return absl::TimeFromTimeval(time);
}

// Returns false if no packet is waiting.
bool ReadPacket(int socket, std::vector<TcpArrival>* arrivals) {
  char bytes[kCopiedBytes];
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(timeval))];
  sockaddr_storage peer = {};
  iovec buffer = {bytes, sizeof bytes};
  msghdr message = {&peer, sizeof peer, &buffer, 1, control, sizeof control, 0};
  const ssize_t size = recvmsg(socket, &message, MSG_DONTWAIT);
  if (size <= 0) return false;
  const std::size_t ip_header = peer.ss_family == AF_INET ? std::size_t{4} * (bytes[0] & 0xf) : 0;
  std::optional<TcpArrival> arrival =
      ParseTcpSegment(absl::ClippedSubstr({bytes, static_cast<std::size_t>(size)}, ip_header));
  if (!arrival.has_value()) return true;
  arrival->at = ReceivedAt(message);
  arrival->peer = PeerAddress(peer);
  arrivals->push_back(*std::move(arrival));
  return true;
}

}  // namespace

std::optional<TcpArrival> ParseTcpSegment(absl::string_view segment) {
  tcphdr header = {};
  if (segment.size() < sizeof header) return std::nullopt;
  std::memcpy(&header, segment.data(), sizeof header);
  TcpArrival arrival;
  arrival.peer_port = ntohs(header.source);
  arrival.port = ntohs(header.dest);
  arrival.is_connection_attempt = header.syn != 0;
  const absl::string_view data = absl::ClippedSubstr(segment, std::size_t{4} * header.doff);
  arrival.fingerprint = FingerprintOf(data);
  arrival.protocol = ProtocolOf(data);
  return arrival;
}

absl::StatusOr<TcpTap> TcpTap::Open(const std::set<uint16_t>& ports) {
  if (ports.size() > kMaxPorts)
    return absl::InvalidArgumentError(absl::StrCat("at most ", kMaxPorts, " ports can be watched"));
  TcpTap tap;
  for (const int family : {AF_INET, AF_INET6}) {
    std::vector<sock_filter> code = ArrivalFilter(family, ports);
    const sock_fprog filter = {.len = static_cast<uint16_t>(code.size()), .filter = code.data()};
    UniqueFd fd(socket(family, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_TCP));
    if (!fd.ok() && family == AF_INET6 && errno == EAFNOSUPPORT) continue;
    const int on = 1;
    if (!fd.ok() || setsockopt(fd.get(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) != 0 ||
        setsockopt(fd.get(), SOL_SOCKET, SO_TIMESTAMP, &on, sizeof on) != 0) {
      return absl::UnavailableError(absl::StrCat("the agent cannot watch incoming packets (", std::strerror(errno),
                                                 "); its unit needs CAP_NET_RAW"));
    }
    tap.sockets_.push_back(std::move(fd));
  }
  // Packets that arrived before the filter was attached are discarded.
  tap.Read();
  return tap;
}

std::vector<TcpArrival> TcpTap::Read() {
  std::vector<TcpArrival> arrivals;
  for (const UniqueFd& fd : sockets_) {
    int packets = 0;
    while (packets < kMaxPacketsPerRead && ReadPacket(fd.get(), &arrivals)) ++packets;
  }
  return arrivals;
}

}  // namespace jettyfleet
