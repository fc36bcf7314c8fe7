// Recognizes the page with which Jetty answers a request that has reached no application. Pure.
#ifndef JETTYFLEET_AGENT_OBSERVE_ERROR_PAGE_H_
#define JETTYFLEET_AGENT_OBSERVE_ERROR_PAGE_H_

#include <cstdint>

#include "absl/strings/string_view.h"

namespace jettyfleet {

// Returns true for Jetty's 503 for an unavailable context and its 404 for a missing one. Jetty also writes the page of
// an application that calls sendError, but that page names a servlet. A page that the site has customized, and the
// empty body of a response to HEAD, give false.
bool IsServersErrorPage(uint32_t status, absl::string_view body);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_OBSERVE_ERROR_PAGE_H_
