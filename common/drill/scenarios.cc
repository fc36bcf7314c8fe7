#include "common/drill/scenarios.h"

namespace jettyfleet {

const std::vector<ScenarioDefinition>& Scenarios() {
  static const auto* const all = new std::vector<ScenarioDefinition>{
      {v1::SCENARIO_EVICT, "evict", "the node is drained, then a temporary rule keeps the instance off the node",
       "stop an instance that still has clients", "expiry of the rule in the CIB",
       "the instance stops and comes back; no request fails", false},
      {v1::SCENARIO_STANDBY, "standby", "the node is drained, then the whole node is put in standby for a limited time",
       "stop an instance that still has clients", "expiry of the standby in the CIB",
       "everything on the node stops and comes back; no request fails", false},
      {v1::SCENARIO_SLOW_STOP, "slow-stop",
       "like evict, but the unit's processes are frozen for up to 20 s during the stop",
       "freeze the processes for more than half of the stop timeout", "an undo timer on the node",
       "the cluster waits for the stop; no request fails", false, true},
      {v1::SCENARIO_UNIT_STOP, "unit-stop", "the unit is stopped directly, bypassing Pacemaker",
       "touch the cluster's configuration", "Pacemaker's next monitor operation",
       "Pacemaker restarts the failed instance on the same node; requests fail until load balancers notice", false},
      {v1::SCENARIO_UNIT_KILL, "unit-kill", "the unit's main process is killed with SIGKILL",
       "touch the cluster's configuration", "Pacemaker's next monitor operation",
       "same as unit-stop, and open connections are dropped", false},
      {v1::SCENARIO_UNIT_FREEZE, "unit-freeze",
       "Jetty is frozen: the unit stays active and the port open, but requests hang",
       "freeze the agent, or anything outside the unit's control group", "an undo timer on the node",
       "Pacemaker notices nothing; the load balancers' health checks mark the server down", false},
      {v1::SCENARIO_PORT_BLACKHOLE, "port-blackhole", "packets to Jetty's port are dropped",
       "drop packets to any other port", "an undo timer on the node", "same as unit-freeze", false},
      {v1::SCENARIO_STORE_OUTAGE, "store-outage", "packets to and from the session store's port are dropped",
       "drop packets to any other port, or block other nodes' access to the store", "an undo timer on the node",
       "load balancers mark the server down if its health check needs the store; otherwise requests to the node fail",
       false, true},
      {v1::SCENARIO_DISK_FULL, "disk-full", "the file system that Jetty writes to is filled",
       "fill a file system that the OS, the cluster or jettyfleet needs", "an undo timer on the node",
       "the application keeps working, or load balancers mark the server down", false, true},
      {v1::SCENARIO_PEER_PARTITION, "peer-partition", "packets to and from the other nodes are dropped",
       "cut the node off from the coordinator or from clients", "an undo timer on the node, or fencing",
       "the other nodes keep quorum, fence the isolated node and keep running; the fenced node reboots and rejoins",
       true},
      {v1::SCENARIO_DAEMON_KILL, "daemon-kill", "one of the cluster's daemons is killed with SIGKILL (--daemon)",
       "kill a daemon on a second node", "pacemakerd, or fencing",
       "the daemon is restarted in place, or the node is fenced and rejoins", true},
      {v1::SCENARIO_NODE_CRASH, "node-crash", "the node is fenced through the cluster",
       "try to fence a node that no fence device can reach", "the node's reboot",
       "the other nodes keep running; the fenced node reboots and rejoins", true},
      {v1::SCENARIO_DC_LOSS, "dc-loss", "the current DC is fenced, or one of its daemons is killed (--daemon)",
       "target the newly elected DC as well", "same as node-crash or daemon-kill",
       "another node becomes DC within seconds", true},
  };
  return *all;
}

const ScenarioDefinition* FindScenario(v1::Scenario scenario) {
  for (const ScenarioDefinition& definition : Scenarios()) {
    if (definition.scenario == scenario) return &definition;
  }
  return nullptr;
}

}  // namespace jettyfleet
