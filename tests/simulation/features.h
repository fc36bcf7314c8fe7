// The features of a site that every seed draws independently of each other, so that each meets every other.
#ifndef JETTYFLEET_TESTS_SIMULATION_FEATURES_H_
#define JETTYFLEET_TESTS_SIMULATION_FEATURES_H_

#include <bitset>

#include "tests/simulation/event_queue.h"
#include "tests/simulation/sim_setup.h"
#include "tests/simulation/sim_world.h"

namespace jettyfleet {

enum class Feature {
  kSecondBalancer,
  kCheckPort,
  kWeakCheck,
  kVirtualAddress,
  kNodeOut,
  kSeveralParts,
  kFewAnswers,
  kSlowStart,
  kSlowStop,
  kRealClients,
  kStreams,
  kSchedule,
  kStopOn,
  kAlert,
  kSmokeTest,
  kDriver,
};

inline constexpr int kFeatureCount = static_cast<int>(Feature::kDriver) + 1;

class FeatureSet {
 public:
  bool Has(Feature feature) const { return bits_.test(static_cast<int>(feature)); }
  void Set(Feature feature, bool is_in = true) { bits_.set(static_cast<int>(feature), is_in); }

 private:
  std::bitset<kFeatureCount> bits_;
};

const char* NameOf(Feature feature);

// Returns false for the one pair that the product does not have: a schedule cannot roll out a release.
bool CanMeet(Feature a, Feature b);

FeatureSet DrawFeatures(Chance* chance);

// Gives the setup, whose operation is already chosen, these features, and draws their details.
void AddFeatures(const FeatureSet& features, Chance* chance, SimSetup* setup);

// Gives some rollouts of a good release a migration at its first start, or a short outage of the database.
void AddDatabaseEvents(Chance* chance, SimSetup* setup);

// Lets one health check time out in some rollouts of a good release.
void AddSlowHealthCheck(Chance* chance, SimSetup* setup);

// Lets the switches of some rollouts wait for a reload of systemd.
void AddSlowReloads(Chance* chance, SimSetup* setup);

// Lets some deployments, rollbacks, restarts and patch nights harm the nodes that they change.
void AddHarmfulChange(Chance* chance, SimSetup* setup);

// Returns the features that had an effect in a finished run. Being drawn is not enough: the second balancer must have
// been commanded, the virtual IP must have moved, the alert must have fired during the operation, and so on.
FeatureSet FeaturesExercised(SimWorld* world);

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_FEATURES_H_
