// What `check` asks of the cluster beyond what agents watch: links, fail counts, constraints.
#ifndef JETTYFLEET_AGENT_INSPECT_CLUSTER_CLUSTER_DETAILS_H_
#define JETTYFLEET_AGENT_INSPECT_CLUSTER_CLUSTER_DETAILS_H_


#include "absl/time/time.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

// The ring, fail counts and constraints of an inspection; nothing where Corosync and Pacemaker's tools are not
// installed. Its `error` names fail counts and constraints that could not be read: then they are empty and unknown. The
// ring has an `error` of its own. Runs corosync-cfgtool, crm_mon and cibadmin side by side; each has `deadline`. Any
// thread.
v1::Inspection ReadClusterDetails(absl::Duration deadline = absl::Seconds(2));

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_CLUSTER_CLUSTER_DETAILS_H_
