// What a Jetty whose application has failed to start writes to its log, and its response to the health check.
#include <cstdint>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "agent/observe/error_page.h"
#include "agent/observe/unit_log.h"
#include "tests/fuzz/demand.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using jettyfleet::Demand;
  const std::string text(reinterpret_cast<const char*>(data), size);
  jettyfleet::v1::UnitFact unit;
  unit.set_unit("jetty9.service");
  jettyfleet::UpdateFailedContexts(text, &unit);
  Demand(unit.ByteSizeLong() < 16 << 10, "the failed contexts are bounded");
  Demand(unit.failed_contexts().empty() || absl::StrContains(text, "Failed startup of context"),
         "a context has failed only if the log says so");
  for (const jettyfleet::v1::FailedContext& context : unit.failed_contexts()) {
    Demand(context.path().starts_with('/'), "a context has a path");
    Demand(!absl::StrContains(context.message(), '\n'), "a cause is one line");
  }
  Demand(!jettyfleet::IsServersErrorPage(500, text), "an internal error comes from an application");
  Demand(!jettyfleet::IsServersErrorPage(503, text) || absl::StrContains(absl::AsciiStrToLower(text), "message"),
         "Jetty's page has a message");
  return 0;
}
