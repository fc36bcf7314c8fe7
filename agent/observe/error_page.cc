#include "agent/observe/error_page.h"

#include <re2/re2.h>

#include "absl/strings/match.h"

namespace jettyfleet {
namespace {

// Jetty chooses among HTML, JSON and plain text by the request's Accept header. Where a page has no servlet to name,
// Jetty 9 prints a placeholder, and Jetty 12 leaves the line out.
constexpr char kPageWithoutServlet[] =
    R"(<tr><th>MESSAGE:</th><td>(?:Service Unavailable|Not Found)</td></tr>\n)"
    R"((?:<tr><th>SERVLET:</th><td>-</td></tr>\n)?</table>)"
    R"re(|^\{\n"message":"(?:Service Unavailable|Not Found)",\n"url":"[^"\n]*",\n"status":"\d+"\n\}\s*$)re"
    R"(|^HTTP ERROR .*\nURI: .*\nSTATUS: \d+\nMESSAGE: (?:Service Unavailable|Not Found)\n(?:SERVLET: null\n)?$)";

// This is on the page for "/" if there is no root context.
constexpr char kNoContext[] = "<p>No context on this server matched or handled this request.</p>";

}  // namespace

bool IsServersErrorPage(uint32_t status, absl::string_view body) {
  if (status != 404 && status != 503) return false;
  static const RE2& pattern = *new RE2(kPageWithoutServlet, RE2::Latin1);
  return RE2::PartialMatch(re2::StringPiece(body.data(), body.size()), pattern) ||
         (status == 404 && absl::StrContains(body, kNoContext));
}

}  // namespace jettyfleet
