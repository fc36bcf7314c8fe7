// jettyfleet-check PORT JETTY [DIRECTORY] answers the checks of load balancers. jettyfleet-check@PORT.socket starts it.
#include <systemd/sd-daemon.h>

#include <cstdint>
#include <numeric>
#include <optional>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "agent/check_port/responder.h"
#include "agent/check_port/settings.h"
#include "common/log.h"

int main(int argc, char** argv) {
  using jettyfleet::LogError;
  jettyfleet::SetUpLog(false);
  const int count = sd_listen_fds(1);
  uint32_t port = 0;
  if (argc < 3 || argc > 4 || !absl::SimpleAtoi(argv[1], &port) || count <= 0) {
    LogError("this program must be started by systemd; run systemctl enable --now jettyfleet-check@PORT.socket");
    return 2;
  }
  const std::optional<jettyfleet::TcpAddress> jetty = jettyfleet::ParseTcpAddress(argv[2]);
  if (!jetty.has_value()) {
    LogError(absl::StrCat("JETTY=", argv[2], " is not ADDRESS:PORT; correct /etc/jettyfleet/check-ports/", port));
    return 2;
  }
  std::vector<int> listeners(count);
  std::iota(listeners.begin(), listeners.end(), SD_LISTEN_FDS_START);
  const absl::Status status =
      jettyfleet::RunCheckResponder(listeners, port, *jetty, argc == 4 ? argv[3] : jettyfleet::kCheckSettingsDirectory);
  if (!status.ok()) LogError(absl::StrCat("port ", port, ": ", status.message()));
  return status.ok() ? 0 : 1;
}
