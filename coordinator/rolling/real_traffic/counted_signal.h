// Lists the kinds of bad response by which an updated node is compared with the others. All follow the same rule.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_COUNTED_SIGNAL_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_COUNTED_SIGNAL_H_

#include <array>

#include "coordinator/rolling/real_traffic/sequential_comparison.h"
#include "coordinator/rolling/real_traffic/traffic_interval.h"

namespace jettyfleet {

struct CountedSignal {
  enum Kind { kServerErrors, kTestFailures, kClientErrors, kRedirects, kSlowAnswers, kClientErrorsInSessions };

  Kind kind;
  double RequestCounts::*requests;
  double RequestCounts::*cost;
  // A restart causes such responses by itself for some seconds, so they count only if they go on for longer.
  bool follows_restart;
  // This is the entry of `report_only` that exempts the signal, or "".
  const char* status_class;
  // `name` follows "more". `outcome` follows "answered 3 of 40".
  const char* name;
  const char* outcome;
  // This says how an operator can let such a release pass.
  const char* option;

  RequestCost Of(const RequestCounts& counts) const { return {counts.*requests, counts.*cost}; }
  // Returns true if clients whose sessions the restart has ended get such responses.
  bool ShowsLostSessions() const { return *status_class != '\0'; }
  // Returns the signal that includes this one, whose figures are reported.
  Kind General() const { return kind == kClientErrorsInSessions ? kClientErrors : kind; }
};

// Each signal's position is its kind.
inline constexpr std::array<CountedSignal, 6> kCountedSignals = {{
    {CountedSignal::kServerErrors, &RequestCounts::requests, &RequestCounts::status_5xx, false, "", "5xx",
     "real requests with 5xx or incompletely", "--budget-client-errors N allows N more errors"},
    {CountedSignal::kTestFailures, &RequestCounts::test_requests, &RequestCounts::test_failures, false, "",
     "failed test requests", "test requests wrongly or not within traffic.timeout",
     "--budget-failed N allows N failed test requests"},
    {CountedSignal::kClientErrors, &RequestCounts::requests, &RequestCounts::status_4xx, true, "4xx", "4xx",
     "real requests with 4xx",
     "if that is intended, use --budget-client-errors, or 'report_only: [4xx]' in the description"},
    {CountedSignal::kRedirects, &RequestCounts::requests, &RequestCounts::status_3xx, true, "3xx", "3xx",
     "real requests with 3xx (a redirect, or 304 Not Modified)",
     "if that is intended, use --budget-client-errors, or 'report_only: [3xx]' in the description"},
    {CountedSignal::kSlowAnswers, &RequestCounts::requests, &RequestCounts::slow_answers, true, "",
     "responses that take seconds", "real requests only after seconds", "--budget-slower 0 turns this check off"},
    // Bots have no sessions, so their 404s cannot hide these.
    {CountedSignal::kClientErrorsInSessions, &RequestCounts::requests, &RequestCounts::bound_4xx, true, "4xx", "4xx",
     "", ""},
}};

template <typename T>
using PerSignal = std::array<T, kCountedSignals.size()>;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_COUNTED_SIGNAL_H_
