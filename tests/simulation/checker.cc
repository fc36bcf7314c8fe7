#include "tests/simulation/checker.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/drill/actions.h"
#include "common/proto_time.h"
#include "tests/simulation/feature_invariants.h"

namespace jettyfleet {
namespace {

// What a node may be in force beyond its lease: the timer's accuracy, an undo that had to be tried again.
constexpr absl::Duration kLongestAfterLease = absl::Seconds(5);
// A fault that the node feels at all it feels by then: load balancers' checks have failed, the cluster has fenced it.
constexpr absl::Duration kFeltWithin = absl::Seconds(12);

// Whoever fails within this before an act was told, or later, the engine need not have known of: a look, its way, and
// what is asked for again when that got lost.
constexpr absl::Duration kKnownWithin = absl::Seconds(5);

// The world gives the virtual IP this name, and describes this min_serving for each other application.
constexpr char kAddress[] = "vip";
constexpr std::size_t kOthersMinServing = 1;

// Takes a node out of service, one way or another.
bool HitsNode(const v1::Action& action) {
  const bool evicts_jetty = action.has_evict_node() && action.evict_node().clone() != kAddress;
  return evicts_jetty || action.has_standby_node() || IsFault(action);
}

std::string NodeHit(const v1::Action& action, const std::string& host) {
  if (action.has_evict_node()) return action.evict_node().node();
  if (action.has_standby_node()) return action.standby_node().node();
  return action.has_fence_node() ? action.fence_node().node() : host;
}

// The node that it keeps clients from; empty: none.
std::string KeepsClientsFrom(const v1::Action& action, const std::string& host) {
  const bool takes_out =
      action.has_set_lb_server() && action.set_lb_server().state() != v1::LbServerFact::ADMIN_STATE_READY;
  if (takes_out) return action.set_lb_server().server();
  return HitsNode(action) ? NodeHit(action, host) : "";
}

// What an act makes and its undo takes back.
std::string Target(const v1::Action& action) {
  if (action.has_evict_node()) return action.evict_node().lease_id();
  if (action.has_standby_node()) return action.standby_node().lease_id();
  if (action.has_remove_cib_lease()) return action.remove_cib_lease().lease_id();
  if (action.has_set_lb_server()) return action.set_lb_server().server();
  if (const std::optional<ArmedFault> armed = ArmedBy(action); armed.has_value()) return armed->lease_id;
  if (action.has_undo_fault()) return action.undo_fault().lease_id();
  if (action.has_switch_archive() || action.has_mark_releases()) return action.id();
  if (IsFault(action) || action.has_cleanup_resource() || action.has_look_at_fault_means()) return action.id();
  return "lock";
}

class Checker {
 public:
  explicit Checker(const History& history) : history_(history) {}

  std::vector<std::string> Check(bool must_end) {
    for (const HistoryEvent& event : history_.events()) {
      at_ = event.at;
      Take(event);
    }
    for (const auto& [lease, over_by] : in_force_) {
      if (at_ > over_by + kLongestAfterLease) Violated("outlived", lease.second + " on " + lease.first);
    }
    if (must_end && op_.began && !op_.ended) Violated("ends", "the operation never ended");
    return std::move(violations_);
  }

 private:
  void Violated(const std::string& invariant, const std::string& what) {
    violations_.push_back(
        absl::StrCat(invariant, ": ", what, " at ", absl::FormatTime("%H:%M:%E3S", at_, absl::UTCTimeZone())));
  }

  void Take(const HistoryEvent& event) {
    switch (event.kind) {
      case HistoryEvent::kDurable:
        return TakeRecord(event.record);
      case HistoryEvent::kSent:
        return TakeSent(event);
      case HistoryEvent::kBegun:
        return TakeBegun(event);
      case HistoryEvent::kJournalFull:
        journal_was_full_ = true;
        return;
      case HistoryEvent::kInForce:
        return TakeInForce(event);
      case HistoryEvent::kLifted:
        return TakeLifted(event);
      case HistoryEvent::kOrdered:
        op_.began = true;
        return;
      case HistoryEvent::kUndone:
        return Violated("true-success", event.text);
      case HistoryEvent::kUnserved:
        return Violated("served", "the last node that answers was taken out");
      case HistoryEvent::kEnded:
        op_.ended = true;
        return;
      case HistoryEvent::kDown:
        return TakeDown(event);
      case HistoryEvent::kKeptFrom:
        return TakeKeptFrom(event);
      case HistoryEvent::kAway:
        away_ = event.nodes;
        op_.was_away.insert(away_.begin(), away_.end());
        return;
      case HistoryEvent::kWhole:
        return TakeWhole(event);
      case HistoryEvent::kAnswering:
        return TakeAnswering(event);
      case HistoryEvent::kStopped:
        return TakeStopped(event);
      case HistoryEvent::kServing:
        return TakeServing(event.host, event.text);
      case HistoryEvent::kUnchecked:
        return Violated("old-check", event.host);
      case HistoryEvent::kUnverified:
        return Violated("unverified", event.host);
      case HistoryEvent::kNotOurs:
        return Violated("not-ours", event.text);
      case HistoryEvent::kReplayed:
        if (!event.text.empty()) Violated("replay", event.text);
        return;
      case HistoryEvent::kLeft:
        Violated("left-over", event.text);
        return;
      case HistoryEvent::kNotAtRest:
        Violated("at-rest", event.text);
        return;
      case HistoryEvent::kViolation:
        violations_.push_back(event.text);
        return;
      case HistoryEvent::kRuleWritten:
      case HistoryEvent::kAddressMoved:
      case HistoryEvent::kAlert:
      case HistoryEvent::kMixedRelease:
      case HistoryEvent::kAllowed:
      case HistoryEvent::kStillHeld:
      case HistoryEvent::kSlowStart:
      case HistoryEvent::kNodeBack:
      case HistoryEvent::kSiteData:
      case HistoryEvent::kHarmed:
      case HistoryEvent::kFaultyRelease:
      case HistoryEvent::kExposed:
      case HistoryEvent::kCrashed:
      case HistoryEvent::kRestarted:
        return;
      case HistoryEvent::kFault:
        if (!event.host.empty()) op_.failed_by_itself_at[event.host] = event.at;
        without_server_.insert(event.nodes.begin(), event.nodes.end());
        return;
    }
  }

  void TakeRecord(const v1::JournalRecord& record) {
    if (record.has_operation_began()) {
      if (op_.began && !op_.ended) Violated("ends", "another operation began before its end");
      op_ = {};
      op_.began = true;
      op_.was_away = away_;
      op_.spec = record.operation_began().spec();
      for (const auto& [name, clients] : clients_) {
        for (const std::string& node : clients.whole) {
          if (!name.empty()) op_.others_before.insert({name, node});
        }
      }
    }
    if (record.has_node_ended() && record.node_ended().report().step() == v1::NODE_STEP_DONE) {
      op_.changed.insert(record.node_ended().report().node());
      TakeServing(record.node_ended().report().node(), serving_[record.node_ended().report().node()]);
    }
    if (record.has_stop_requested()) op_.stopped = true;
    // A node that served nobody, and goes back to waiting unchanged, is no longer the one that is repaired first.
    const v1::StepEntered& entered = record.step_entered();
    if (entered.step() == v1::NODE_STEP_WAITING && op_.served_nobody.contains(entered.node())) {
      op_.acted_on.erase(entered.node());
    }
    if (entered.step() == v1::NODE_STEP_GATE) op_.not_drained.insert(entered.node());
    if (entered.step() == v1::NODE_STEP_DRAIN) op_.not_drained.erase(entered.node());
    if (record.has_nodes_planned()) {
      // A later plan replaces an earlier one.
      if (record.has_nodes_planned()) op_.planned.clear();
      op_.planned.insert(record.nodes_planned().nodes().begin(), record.nodes_planned().nodes().end());
      // A task is done on nodes without an instance, too, and none comes there.
      const auto& holders = record.nodes_planned().instance_nodes();
      for (const std::string& node : record.nodes_planned().nodes()) {
        const bool holds = std::count(holders.begin(), holders.end(), node) > 0;
        if (op_.spec.rollout().has_task() && !holds) op_.stays_away.insert(node);
      }
    }
    if (record.has_milestone_reached()) {
      const v1::MilestoneReached& reached = record.milestone_reached();
      if (reached.step() == v1::NODE_STEP_LEAVE) op_.left.insert(reached.node());
      if (!reached.instance_went_to().empty()) op_.stays_away.insert(reached.node());
    }
    if (record.has_action_issued()) {
      const v1::ActionIssued& issued = record.action_issued();
      recorded_.insert(issued.action().id());
      if (!issued.undo()) {
        // What only looks is no act, and an audit at the end looks after a stop as well.
        if (issued.action().has_look_at_leftovers() || issued.action().has_predict_transition()) return;
        if (issued.action().has_run_smoke_test()) {
          if (!issued.action().run_smoke_test().is_trial()) op_.out.insert(issued.node());
          return;
        }
        recorded_acts_.insert(Target(issued.action()));
        const bool restarts = op_.spec.rollout().restart_only() && HitsNode(issued.action());
        if (issued.action().has_switch_archive() || issued.action().has_maintain_node() || restarts) {
          op_.out.insert(issued.node());
        }
        // A cleanup restores: it makes the cluster forget what a fault of ours has left.
        // So does what narrows the rule of releases to what is served, and what keeps clients away from a node that
        // does not serve what it was given.
        const bool narrows = issued.action().mark_releases().allowed_size() > 0;
        // A rollback may go on keeping clients from a node to which the rollout before it gave its release.
        const bool is_rollback = !op_.spec.rollout().rolls_back().empty();
        const bool was_changed =
            op_.out.count(issued.node()) > 0 || (is_rollback && op_.not_drained.contains(issued.node()));
        const bool keeps_out = op_.spec.has_rollout() && was_changed &&
                               issued.action().set_lb_server().state() == v1::LbServerFact::ADMIN_STATE_MAINT;
        const bool restores =
            issued.action().has_renew_lock() || issued.action().has_cleanup_resource() || narrows || keeps_out;
        if (op_.stopped && !restores) Violated("no-act-after-stop", issued.action().id());
      }
    }
    if (record.has_operation_ended()) {
      op_.ended = true;
      if (record.operation_ended().state() == v1::OPERATION_STATE_PASSED) TakeSuccess();
    }
  }

  // Rollouts of an archive and restarts: nodes that serve nobody do not count.
  bool MayMend() const {
    return op_.spec.has_rollout() && !op_.spec.rollout().has_task() && op_.spec.rollout().rolls_back().empty();
  }

  std::size_t AtOnce() const { return std::max<std::size_t>(1, op_.spec.rollout().max_unavailable()); }

  void TakeSuccess() {
    for (const auto& [node, archive] : serving_) {
      const std::string wanted = Wanted(node);
      if (!archive.empty() && !wanted.empty() && archive != wanted) Violated("two-releases", node);
    }
    for (const std::string& node : op_.planned) {
      // It was out before, and when it starts is the cluster's affair.
      if (op_.spec.rollout().catches_up()) continue;
      // Whoever mends leaves those that are off to the rule of releases.
      const bool mends = !op_.spec.rollout().rolls_back().empty() || (MayMend() && !op_.served_nobody.empty());
      if (mends && op_.was_away.count(node) > 0) continue;
      // An application may get along with a full disk.
      const bool may_stay = op_.spec.scenario() == v1::SCENARIO_DISK_FULL;
      if (op_.left.count(node) == 0 && !may_stay) Violated("true-success", absl::StrCat(node, " never left"));
      if (op_.spec.rollout().task().has_by_hand()) {
        if (away_.count(node) == 0) Violated("true-success", absl::StrCat(node, " is still in the cluster"));
        continue;
      }
      if (op_.stays_away.count(node) > 0) continue;
      if (!IsWholeAgain(node) && !HasJustFailedByItself(node))
        Violated("true-success", absl::StrCat(node, " is not whole again"));
    }
    if (op_.spec.scenario() != v1::SCENARIO_STANDBY) return;
    for (const auto& [name, node] : op_.others_before) {
      if (op_.planned.count(node) == 0) continue;
      if (op_.others_left.count({name, node}) == 0) {
        Violated("true-success", absl::StrCat(name, " never left ", node));
      } else if (op_.others_whole.count({name, node}) == 0 && away_.count(node) == 0) {
        Violated("true-success", absl::StrCat(name, " does not serve on ", node, " again"));
      }
    }
  }

  // What a rollout has for the node; empty: it changes no archive, or not that node's.
  std::string Wanted(const std::string& node) const {
    const v1::RolloutSpec& rollout = op_.spec.rollout();
    for (const v1::NodeContent& content : rollout.back_to()) {
      if (content.node() == node) return content.sha256();
    }
    const auto& nodes = op_.spec.nodes();
    const bool all = nodes.empty();
    return all || std::count(nodes.begin(), nodes.end(), node) > 0 ? rollout.sha256() : "";
  }

  void TakeServing(const std::string& node, const std::string& archive) {
    serving_[node] = archive;
    if (op_.ended || op_.changed.count(node) == 0) return;
    const std::string wanted = Wanted(node);
    if (!archive.empty() && !wanted.empty() && archive != wanted) Violated("wrong-release", node);
  }

  void TakeSent(const HistoryEvent& event) {
    // The first of them decides: with what follows the node is out already.
    const std::string node = KeepsClientsFrom(event.action, event.host);
    for (auto& [name, clients] : clients_) {
      const bool is_of_another = event.action.has_set_lb_server() && event.text != name;
      if (!node.empty() && !is_of_another && clients.kept_from.count(node) == 0) clients.told_at[node] = event.at;
    }
    // An apply's prediction is made on a copy, and needs no record.
    if (recorded_.count(event.action.id()) > 0 || event.action.has_predict_actions()) return;
    // A full journal does not block an undo: the record of the act authorises it.
    const bool is_undo = event.undo || Undoes(event.action);
    if (is_undo && journal_was_full_ && recorded_acts_.count(Target(event.action)) > 0) return;
    Violated("record-first", absl::StrCat(event.action.id(), " to ", event.host));
  }

  void TakeBegun(const HistoryEvent& event) {
    const v1::Action& action = event.action;
    if (action.epoch() < event.highest_epoch) {
      Violated("stale-epoch", absl::StrCat(action.id(), " of epoch ", action.epoch(), " on ", event.host));
    }
    if (action.has_not_after() && event.local > FromProto(action.not_after())) {
      Violated("too-late", absl::StrCat(action.id(), " on ", event.host));
    }
    const bool of_rollout = action.has_switch_archive() || action.has_mark_releases();
    if (!HitsNode(action) && !action.has_evict_node() && !of_rollout) return;
    // What was widened may be narrowed again after the lock was lost.
    const bool narrows = action.mark_releases().allowed_size() > 0 && action.mark_releases().nodes().empty();
    if (!event.locked && !narrows) Violated("locked", absl::StrCat(action.id(), " on ", event.host));
    if (!HitsNode(action)) return;
    const std::string node = NodeHit(action, event.host);
    std::vector<std::string> not_whole;
    bool all_served_nobody = op_.served_nobody.count(node) > 0;
    bool has_helped = false;
    for (const auto& [other, at] : op_.acted_on) {
      if (other == node || op_.stays_away.count(other) > 0) continue;
      has_helped = has_helped || (op_.served_nobody.count(other) > 0 && IsWholeAgain(other));
      if (IsWholeAgain(other)) continue;
      not_whole.push_back(other);
      all_served_nobody = all_served_nobody && op_.served_nobody.count(other) > 0;
    }
    // One of those that served nobody comes first, and once that one serves the rest together.
    if (not_whole.size() >= AtOnce() && !(all_served_nobody && has_helped)) {
      Violated("whole-first",
               absl::StrCat(node, " was acted on and ", absl::StrJoin(not_whole, " and "), " not whole since"));
    }
    op_.acted_on[node] = event.at;
    op_.whole_since_acted.erase(node);
  }

  void TakeKeptFrom(const HistoryEvent& event) {
    ClientsOf& clients = clients_[event.text];
    const std::set<std::string>& whole = clients.whole;
    const std::size_t wanted = event.text.empty() ? op_.spec.min_serving() : kOthersMinServing;
    for (const std::string& node : event.nodes) {
      const bool is_new = clients.kept_from.count(node) == 0;
      if (is_new && MayMend() && event.text.empty()) {
        whole.count(node) == 0 ? (void)op_.served_nobody.insert(node) : (void)op_.served_nobody.erase(node);
      }
      if (!is_new || whole.count(node) == 0) continue;
      const auto told = clients.told_at.find(node);
      const absl::Time known = (told == clients.told_at.end() ? event.at : told->second) - kKnownWithin;
      std::size_t others = std::count_if(whole.begin(), whole.end(),
                                         [&event](const std::string& other) { return event.nodes.count(other) == 0; });
      for (const auto& [other, at] : clients.failed_at) others += at > known && event.nodes.count(other) == 0 ? 1 : 0;
      if (others < wanted) {
        Violated("served", absl::StrCat(node, " was taken from clients", event.text.empty() ? "" : " of ", event.text,
                                        ", and ", others, " others served"));
      }
    }
    clients.kept_from = event.nodes;
  }

  void TakeDown(const HistoryEvent& event) {
    const std::size_t served = std::count_if(event.nodes.begin(), event.nodes.end(), [this](const std::string& node) {
      return op_.served_nobody.count(node) == 0;
    });
    if (served > AtOnce()) Violated("one-down", absl::StrJoin(event.nodes, " and "));
    for (const std::string& node : event.nodes) {
      if (op_.ended && down_.count(node) == 0) op_.brought_back.insert(node);
    }
    down_ = event.nodes;
  }

  // Another application is stopped with its node, or an instance by a change.
  void TakeStopped(const HistoryEvent& event) {
    op_.others_left.insert({event.text, event.host});
    op_.others_whole.erase({event.text, event.host});
    // Held out by the operation, and not by a partition that the cluster ends in its own way.
    if (event.nodes.count(event.host) > 0 && !event.spared && op_.brought_back.count(event.host) == 0) {
      Violated("drained-first",
               absl::StrCat(event.text, " was stopped on ", event.host, " while clients were sent there"));
    }
  }

  void TakeWhole(const HistoryEvent& event) {
    ClientsOf& clients = clients_[event.text];
    for (const std::string& node : clients.whole) {
      if (event.nodes.count(node) == 0 && clients.kept_from.count(node) == 0) clients.failed_at[node] = event.at;
    }
    for (const std::string& node : event.nodes) clients.failed_at.erase(node);
    if (!event.text.empty()) {
      clients.whole = event.nodes;
      for (const std::string& node : event.nodes) op_.others_whole.insert({event.text, node});
      return;
    }
    // What recovers in place is never anything else than whole, until much later something else befalls it.
    for (const std::string& node : clients.whole) {
      const auto acted_at = op_.acted_on.find(node);
      if (acted_at != op_.acted_on.end() && event.at - acted_at->second > kFeltWithin)
        op_.whole_since_acted.insert(node);
    }
    clients.whole = event.nodes;
    op_.whole_since_acted.insert(event.nodes.begin(), event.nodes.end());
  }

  // A node without a server is never in rotation, so it has recovered when it answers.
  void TakeAnswering(const HistoryEvent& event) {
    answering_without_server_.clear();
    for (const std::string& node : event.nodes) {
      if (without_server_.contains(node)) answering_without_server_.insert(node);
    }
    op_.whole_since_acted.insert(answering_without_server_.begin(), answering_without_server_.end());
  }

  void TakeInForce(const HistoryEvent& event) {
    const std::string what = absl::StrCat(event.text, " on ", event.host);
    if (!event.armed) Violated("armed-first", what);
    if (event.armed && event.local >= event.ends) Violated("lease-over", what);
    in_force_[{event.host, event.text}] = event.over_by;
  }

  void TakeLifted(const HistoryEvent& event) {
    const auto lease = in_force_.find({event.host, event.text});
    if (lease == in_force_.end()) return;
    if (event.at > lease->second + kLongestAfterLease)
      Violated("outlived", absl::StrCat(event.text, " on ", event.host));
    in_force_.erase(lease);
  }

  // A node can pass its health check after its return, and fail again before its load balancer has sent it a client.
  bool HasJustFailedByItself(const std::string& node) const {
    const auto failed_at = op_.failed_by_itself_at.find(node);
    return failed_at != op_.failed_by_itself_at.end() && at_ - failed_at->second < kKnownWithin;
  }

  // Not every fault makes a node anything else than whole.
  bool IsWholeAgain(const std::string& node) const {
    return op_.whole_since_acted.count(node) > 0 || clients_.at("").whole.count(node) > 0 ||
           answering_without_server_.contains(node);
  }

  const History& history_;
  absl::Time at_;
  bool journal_was_full_ = false;
  // What follows an operation by itself begins anew.
  struct OfOperation {
    bool began = false;
    bool stopped = false;
    bool ended = false;
    v1::DrillSpec spec;
    std::set<std::string> changed;  // nodes whose visit went well
    std::set<std::string> planned;
    std::set<std::string> left;
    std::set<std::string> out;  // nodes whose archive was to be changed
    // A rollback skips the drain of a node that has no clients.
    std::set<std::string> not_drained;
    std::set<std::string> stays_away;
    std::set<std::string> was_away;              // at any time
    std::map<std::string, absl::Time> acted_on;  // node to when it was last
    std::set<std::string> whole_since_acted;
    std::map<std::string, absl::Time> failed_by_itself_at;
    std::set<std::string> served_nobody;  // when it was taken from its clients, or was down by our hand
    std::set<std::string> brought_back;  // held out anew after its end, as by the CIB of a side that was cut off
    // Other applications, each with a node: that served there when it began; stopped there since; served there since.
    std::set<std::pair<std::string, std::string>> others_before;
    std::set<std::pair<std::string, std::string>> others_left;
    std::set<std::pair<std::string, std::string>> others_whole;
  };
  OfOperation op_;
  std::map<std::string, std::string> serving_;
  std::set<std::string> recorded_;
  std::set<std::string> recorded_acts_;
  // Of one application: nodes that serve it, and that its clients are kept from.
  struct ClientsOf {
    std::set<std::string> whole;
    std::set<std::string> kept_from;
    std::map<std::string, absl::Time> failed_at;  // by themselves, and not whole since
    std::map<std::string, absl::Time> told_at;    // what keeps clients from that node
  };
  std::map<std::string, ClientsOf> clients_ = {{"", {}}};  // by name; "": the operation's own
  std::set<std::string> away_;
  // No load balancer knows a node that has joined during the run, so it can never be in rotation.
  std::set<std::string> without_server_;
  std::set<std::string> answering_without_server_;
  std::set<std::string> down_;
  std::map<std::pair<std::string, std::string>, absl::Time> in_force_;  // host and lease: over by then
  std::vector<std::string> violations_;
};

}  // namespace

std::vector<std::string> CheckHistory(const History& history, bool must_end) {
  std::vector<std::string> violations = Checker(history).Check(must_end);
  for (std::string& violation : CheckFeatureInvariants(history)) violations.push_back(std::move(violation));
  return violations;
}

}  // namespace jettyfleet
