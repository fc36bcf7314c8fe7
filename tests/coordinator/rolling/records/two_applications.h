// Builds the journal records and the cluster's facts of a drill on a node that runs a second application.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_TWO_APPLICATIONS_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_TWO_APPLICATIONS_H_

#include <string>
#include <utility>

#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {

inline constexpr char kShop[] = "shop";

// Shop runs on node-01 and node-02, each with a server.
inline void AddShop(ClusterView* view) {
  v1::ResourceDescription* const shop = view->description.add_resources();
  shop->set_name(kShop);
  shop->set_unit("jetty-shop");
  shop->set_min_serving(1);
  v1::LoadBalancerDescription* const balancer = view->description.add_load_balancers();
  balancer->set_host("lb-01");
  balancer->set_resource(kShop);
  balancer->set_backend(kShop);
  for (const char* node : {"node-01", "node-02"}) {
    (*balancer->mutable_servers())[node] = node;
    InEveryView(view, [node](v1::ClusterFact* fact) {
      v1::InstanceFact* const instance = fact->add_instances();
      *instance = fact->instances(0);
      instance->set_resource(kShop);
      instance->set_clone("shop-clone");
      instance->set_agent("systemd:jetty-shop");
      instance->set_role("Started");
      instance->clear_nodes();
      instance->add_nodes(node);
    });
    v1::HostReport& report = view->nodes.at(node).report;
    v1::UnitFact* const unit = report.add_units();
    unit->set_unit("jetty-shop.service");
    unit->set_active_state("active");
    v1::HttpFact* const http = report.add_http();
    http->set_resource(kShop);
    http->set_healthy(v1::ANSWER_YES);
    v1::LbServerFact server = *Server(view, node);
    server.set_backend(kShop);
    *view->load_balancers.at("lb-01").report.add_lb_servers() = std::move(server);
  }
}

// A standby that visits node-01; shop leaves with it.
inline std::vector<v1::JournalRecord> Standby(v1::NodeStep step) {
  std::vector<v1::JournalRecord> records = Visiting(step);
  for (v1::JournalRecord& record : records) {
    if (record.has_operation_began()) {
      record.mutable_operation_began()->mutable_spec()->set_scenario(v1::SCENARIO_STANDBY);
    }
    if (!record.has_nodes_planned()) continue;
    v1::ApplicationNodes* const shop = record.mutable_nodes_planned()->add_others();
    shop->set_resource(kShop);
    shop->add_nodes("node-01");
    shop->add_nodes("node-02");
  }
  return records;
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_RECORDS_TWO_APPLICATIONS_H_
