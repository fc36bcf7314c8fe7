#include "common/description/request_checks.h"

#include <optional>
#include <string>

#include "common/description/url_login.h"
#include "common/http/described_request.h"
#include "common/maintenance/task_name.h"

namespace jettyfleet {

void CheckRequest(const Spot& at, const v1::HttpRequest& request, bool inherits_credentials) {
  if (const std::optional<RequestProblem> problem = FindRequestProblem(request)) at[problem->key].Fail(problem->what);
  if (HasPlaceholders(request) && request.credentials().empty() && !inherits_credentials) {
    at["credentials"].Fail("is missing; specify the credentials file that supplies ${user}, ${password} or ${secret}");
  }
}

void CheckSmokeTest(const Spot& at, const v1::ResourceDescription& resource) {
  const v1::SmokeTestDescription& test = resource.smoke_test();
  if (!CheckCount(at["requests"], test.requests_size(), kMaxRequestsInSequence, "requests")) return;
  for (int i = 0; i < test.requests_size(); ++i) {
    CheckRequest(at["requests"][i], test.requests(i), !resource.health().credentials().empty());
  }
  if (!test.program().empty() && !IsTaskName(test.program())) {
    at["program"].Fail("must be the name of a program on the nodes, not a path or a command: ", kTaskNameForm);
  }
  CheckDuration(at["within"], test.within(), absl::Seconds(1), absl::Minutes(10), absl::Seconds(1));
  CheckDuration(at["warm_up"], test.warm_up(), absl::ZeroDuration(), absl::Minutes(5), absl::Seconds(1));
}

void CheckTrafficRequests(const Spot& at, const v1::TrafficDescription& traffic) {
  const std::optional<std::string> login = SplitLogin(traffic.url()).login;
  if (login.has_value() && *login != kMaskedLogin && !DecodeLogin(*login).has_value()) {
    at["url"].Fail("must have USER:PASSWORD before '@', with characters such as '/' and '%' written as %2F and %25");
  }
  const bool has_login = login.has_value() || !traffic.url_login_key().empty();
  if (has_login && !traffic.credentials().empty())
    at["credentials"].Fail("url also contains a login; remove either that login or this key");

  v1::HttpRequest defaults;
  defaults.set_path("/");
  defaults.set_credentials(traffic.credentials());
  *defaults.mutable_headers() = traffic.headers();
  // Described requests may each name the credentials for the shared headers, and are checked for that below.
  CheckRequest(at, defaults, has_login || !traffic.requests().empty());

  if (!CheckCount(at["requests"], traffic.requests_size(), kMaxRequestsInSequence, "requests")) return;
  for (int i = 0; i < traffic.requests_size(); ++i) {
    const v1::HttpRequest request =
        WithDefaults(traffic.requests(i), traffic.credentials(), {traffic.headers().begin(), traffic.headers().end()});
    CheckRequest(at["requests"][i], request, has_login);
    if (request.new_release_only()) at["requests"][i]["new_release_only"].Fail("is only for smoke_test.requests");
  }
}

}  // namespace jettyfleet
