#include "common/render/duration_view.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

struct PartyTime {
  v1::TimeSpent::Party party;
  absl::Duration total;
  std::vector<std::string> steps;
};

const char* PartyName(v1::TimeSpent::Party party) {
  switch (party) {
    case v1::TimeSpent::PARTY_JETTYFLEET:
      return "jettyfleet";
    case v1::TimeSpent::PARTY_LOAD_BALANCER:
      return "load balancer";
    case v1::TimeSpent::PARTY_PACEMAKER:
      return "Pacemaker";
    case v1::TimeSpent::PARTY_APPLICATION:
      return "application";
    case v1::TimeSpent::PARTY_HOST:
      return "host";
    case v1::TimeSpent::PARTY_TASK:
      return "task";
    case v1::TimeSpent::PARTY_OPERATOR:
      return "planned waits";
    default:
      return "other";
  }
}

// An estimate does not deserve fractions of a second, nor seconds once it is long.
std::string RoughSpanText(const google::protobuf::Duration& span) {
  const absl::Duration unit = FromProto(span) < absl::Minutes(10) ? absl::Seconds(1) : absl::Minutes(1);
  return absl::FormatDuration(absl::Ceil(FromProto(span), unit));
}

}  // namespace

Table TimeSpentTable(const v1::OperationReport& report) {
  std::vector<PartyTime> parties;
  absl::Duration total;
  for (const v1::TimeSpent& spent : report.time_spent()) {
    const absl::Duration took = FromProto(spent.took());
    if (took < absl::Milliseconds(1)) continue;
    auto party = absl::c_find_if(parties, [&spent](const PartyTime& one) { return one.party == spent.waited_for(); });
    if (party == parties.end()) party = parties.insert(party, PartyTime{.party = spent.waited_for()});
    party->total += took;
    party->steps.push_back(absl::StrCat(spent.step(), " ", SpanText(took)));
    total += took;
  }
  absl::c_stable_sort(parties, [](const PartyTime& one, const PartyTime& other) { return one.total > other.total; });
  Table table({{"TIME SPENT ON"}, {"TOTAL", Align::kRight}, {"SHARE", Align::kRight}, {"STEPS"}});
  for (const PartyTime& party : parties) {
    table.AddRow({{PartyName(party.party)},
                  {SpanText(party.total)},
                  {absl::StrFormat("%.0f%%", 100 * absl::FDivDuration(party.total, total))},
                  {absl::StrJoin(party.steps, ", ")}});
  }
  return table;
}

std::string EstimateText(const v1::DurationEstimate& estimate) {
  if (estimate.operations() == 0) return "expected duration: unknown, because this cluster has no comparable run yet";
  const std::string shortest = RoughSpanText(estimate.shortest());
  const std::string longest = RoughSpanText(estimate.longest());
  return absl::StrCat("expected duration: about ", RoughSpanText(estimate.likely()),
                      shortest == longest ? "" : absl::StrCat(" (", shortest, " to ", longest, ")"), ", based on ",
                      Count(estimate.operations(), "earlier run"), " on this cluster");
}

}  // namespace jettyfleet
