#include "coordinator/readmission/decide.h"

#include <utility>

#include "coordinator/readmission/absences.h"
#include "coordinator/readmission/address_bans.h"
#include "coordinator/readmission/held_back.h"
#include "coordinator/readmission/installations.h"
#include "coordinator/readmission/quarantine.h"
#include "coordinator/readmission/returned_balancers.h"

namespace jettyfleet {

HoldDecision DecideHolds(HoldState state, const ClusterView& view, const std::string& holder, absl::Time now) {
  HoldContext context(std::move(state), view, holder, now);
  FollowAbsences(&context);
  FollowInstallations(&context);
  CatchUpHeldBackNodes(&context);
  AdvanceQuarantines(&context);
  AdvanceAddressBans(&context);
  AdvanceReturns(&context);
  DrainOnReturnedBalancers(&context);
  return context.Take();
}

}  // namespace jettyfleet
