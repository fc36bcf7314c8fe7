// A small HTTPS server for what speaks no gRPC.
#ifndef JETTYFLEET_COORDINATOR_HTTP_HTTP_SERVER_H_
#define JETTYFLEET_COORDINATOR_HTTP_HTTP_SERVER_H_

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "common/identity.h"
#include "common/tls/tls_files.h"

namespace jettyfleet {

// Who has shown a certificate of our authority.
struct HttpPeer {
  Identity identity;
  std::string serial;
  absl::Time ends_at;  // its certificate
};

struct HttpRequest {
  std::string target;  // "/metrics?x=y", as it was sent
  std::optional<HttpPeer> peer;
  std::string cookie;  // "a=b; c=d", as it was sent
  // True once whoever asked is gone.
  std::shared_ptr<const std::atomic<bool>> gone;
};

struct HttpAnswer {
  unsigned status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body;
  std::vector<std::pair<std::string, std::string>> headers;  // beside those that every answer has
  // More follows: whoever answers goes on calling, and each body is sent as it comes. The first that does not go on is
  // the last.
  bool goes_on = false;
};

enum class HttpCallers {
  kOfTheFleet,  // each shows a certificate of the fleet's authority
  kAnyone,      // browsers, which are never asked for one
};

// Owned by the Coordinator, with a thread of its own. Requests without a body only, and a bounded number of
// connections.
class HttpServer {
 public:
  using Answered = std::function<void(HttpAnswer answer)>;
  // Called on the server's thread; it may answer later, from any thread that ends before the server does.
  using Handler = std::function<void(const HttpRequest& request, Answered answered)>;

  // `listen` is ADDRESS:PORT. Without `tls` it has to be a loopback address, and nobody is known. An error is one line
  // for whoever started the coordinator.
  static absl::StatusOr<std::unique_ptr<HttpServer>> Start(const std::string& listen, const TlsMaterial* tls,
                                                           Handler handler,
                                                           HttpCallers callers = HttpCallers::kOfTheFleet);
  virtual ~HttpServer() = default;

  // Connections that are made from now on are shown this certificate.
  virtual absl::Status Show(const TlsMaterial& tls) = 0;

  virtual int port() const = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_HTTP_HTTP_SERVER_H_
