// jettyfleet-votes ID: what Corosync knows of its votes, on the node with this id, in the lines that
// corosync-quorumtool has for them. That tool makes four connections for each answer, and Corosync, before which
// everything else on the node has to wait, works 10 ms for each of them; this makes one.
#include <corosync/votequorum.h>
#include <dlfcn.h>
#include <poll.h>

#include <cinttypes>
#include <cstdio>
#include <cstdlib>

namespace {

// As corosync-quorumtool exits.
constexpr int kQuorate = 0;
constexpr int kNotQuorate = 2;
constexpr int kUnknown = 3;

constexpr struct {
  unsigned int flag;
  const char* name;
} kFlags[] = {
    {VOTEQUORUM_INFO_TWONODE, "2Node"},
    {VOTEQUORUM_INFO_QUORATE, "Quorate"},
    {VOTEQUORUM_INFO_WAIT_FOR_ALL, "WaitForAll"},
    {VOTEQUORUM_INFO_LAST_MAN_STANDING, "LastManStanding"},
    {VOTEQUORUM_INFO_AUTO_TIE_BREAKER, "AutoTieBreaker"},
    {VOTEQUORUM_INFO_ALLOW_DOWNSCALE, "AllowDownscale"},
    {VOTEQUORUM_INFO_QDEVICE_REGISTERED, "Qdevice"},
};

int Fail(const char* doing, const char* why) {
  std::fprintf(stderr, "jettyfleet-votes: %s: %s\n", doing, why);
  return kUnknown;
}

void PrintRingId(votequorum_handle_t, uint64_t, votequorum_ring_id_t ring, uint32_t, uint32_t*) {
  std::printf("Ring ID: %" PRIx32 ".%" PRIx64 "\n", ring.nodeid, ring.seq);
}

// Corosync names its ring only in a notification, which calls PrintRingId. The votes are valid without it.
void RequestRingId(void* library, votequorum_handle_t connection) {
  constexpr int kTimeoutMs = 500;
  const auto track = reinterpret_cast<decltype(&votequorum_trackstart)>(dlsym(library, "votequorum_trackstart"));
  const auto get_fd = reinterpret_cast<decltype(&votequorum_fd_get)>(dlsym(library, "votequorum_fd_get"));
  const auto dispatch = reinterpret_cast<decltype(&votequorum_dispatch)>(dlsym(library, "votequorum_dispatch"));
  if (track == nullptr || get_fd == nullptr || dispatch == nullptr) return;
  pollfd events = {.fd = -1, .events = POLLIN, .revents = 0};
  if (track(connection, 0, CS_TRACK_CURRENT) != CS_OK || get_fd(connection, &events.fd) != CS_OK) return;
  if (poll(&events, 1, kTimeoutMs) > 0) dispatch(connection, CS_DISPATCH_ALL);
}

int Print(const votequorum_info& info) {
  const bool quorate = (info.flags & VOTEQUORUM_INFO_QUORATE) != 0;
  std::printf("Quorate: %s\nExpected votes: %u\nTotal votes: %u\nQuorum: %u\nFlags:", quorate ? "Yes" : "No",
              info.node_expected_votes, info.total_votes, info.quorum);
  for (const auto& [flag, name] : kFlags) {
    if ((info.flags & flag) != 0) std::printf(" %s", name);
  }
  std::printf("\n");
  return quorate ? kQuorate : kNotQuorate;
}

}  // namespace

int main(int argc, char** argv) {
  char* end = nullptr;
  const unsigned long id = argc == 2 ? std::strtoul(argv[1], &end, 10) : 0;
  if (id == 0 || *end != '\0') return Fail("usage", "jettyfleet-votes ID, a node's number in Corosync");
  // Not linked: a load balancer's host has no Corosync, and needs this package as well.
  void* const library = dlopen("libvotequorum.so.8", RTLD_NOW);
  if (library == nullptr) return Fail("Corosync's library", dlerror());
  const auto initialize = reinterpret_cast<decltype(&votequorum_initialize)>(dlsym(library, "votequorum_initialize"));
  const auto get_info = reinterpret_cast<decltype(&votequorum_getinfo)>(dlsym(library, "votequorum_getinfo"));
  if (initialize == nullptr || get_info == nullptr) return Fail("Corosync's library", "it lacks a function");
  votequorum_handle_t connection = 0;
  votequorum_callbacks_t callbacks = {};
  callbacks.votequorum_nodelist_notify_fn = PrintRingId;
  if (initialize(&connection, &callbacks) != CS_OK) return Fail("connecting", "Corosync does not answer");
  votequorum_info info = {};
  if (get_info(connection, static_cast<unsigned int>(id), &info) != CS_OK)
    return Fail("asking", "Corosync returned no result");
  RequestRingId(library, connection);
  return Print(info);
}
