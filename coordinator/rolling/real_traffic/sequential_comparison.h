// Decides whether one node has more errors than chance explains. It knows nothing of HAProxy.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_SEQUENTIAL_COMPARISON_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_SEQUENTIAL_COMPARISON_H_

#include <array>

namespace jettyfleet {

// Holds a number of requests and what they cost, which is a number of errors or of milliseconds.
struct RequestCost {
  double requests = 0;
  double cost = 0;

  double PerRequest() const { return requests > 0 ? cost / requests : 0; }
  void Add(const RequestCost& other) {
    requests += other.requests;
    cost += other.cost;
  }
};

// This leaves room for new sessions, which ask for other pages than old ones do.
inline constexpr double kErrorTolerance = 1.25;

// A test that may be read after every interval without raising its rate of false alarms (a test martingale).
//
// If the node is like its peers, it bears on average the same share of an interval's cost as of its requests. The
// evidence starts at 1, and each interval multiplies it by a factor whose mean is then at most 1. By Ville's
// inequality, such a product ever reaches K with a probability of at most 1/K. Only shares enter the factor, so a burst
// of errors counts like a single error, and a failure of all nodes at once counts for nothing.
//
// A client that causes errors wherever it goes makes any node look bad to which it is bound. The node is therefore only
// called worse if the cost of the entire site has risen accordingly.
class SequentialComparison {
 public:
  struct Rules {
    // A flood of errors on the node alone is enough after two intervals.
    bool is_urgent = false;
    // A single client can cause the cost and take it along to another node, as by asking for long reports.
    bool may_move = false;
  };
  struct Interval {
    RequestCost node;
    RequestCost peers;
    // This includes the node, its peers and all other nodes.
    RequestCost site;
    // The node got at most this share, from 0 to 1, of the requests that may fail at itself and its peers.
    double share = 1;
    // On average this many of the node's errors have a known cause that only affects the node, such as lost sessions.
    double excused = 0;
    // This many of the node's errors cannot have had that cause.
    double inexcusable = 0;
    // If this is false, the interval says nothing about what is usual, and cannot be part of a flood.
    bool is_ordinary = true;
    // `peers` is what the past leads one to expect, and not what other nodes have got in this interval.
    bool are_peers_estimated = false;
  };

  // `past` is what the entire site's requests cost before the node was changed. It is empty if that is unknown. The
  // node may have `tolerance` times as many errors for each request as its peers.
  SequentialComparison(const Rules& rules, const RequestCost& past, double tolerance = kErrorTolerance)
      : rules_(rules), tolerance_(tolerance), past_(past) {}

  void Add(const Interval& interval);

  bool IsWorse() const;
  // Returns true if the node's share of the cost is beyond chance. That makes it worse unless one of the next two
  // excuses it.
  bool HasEnoughEvidence() const;
  bool IsCostExcused() const;
  bool HasSiteCostRisen() const;
  // Returns true if there is considerable evidence against the node, whether or not it is enough.
  bool IsDoubtful() const;
  // Returns true if the node has recently cost somewhat more than its peers, so that watching it longer is worthwhile.
  bool IsSuspect() const;
  // Returns true if the node may have three times the errors of the other nodes, for all that its requests have shown.
  bool MayHaveThreeTimesTheErrors() const;
  // Returns how much more the node has cost than its peers would have, since the evidence began to grow.
  double Excess() const;

 private:
  void AddEvidenceAgainstPeers(const Interval& interval);
  void AddEvidenceAgainstPast(const Interval& interval);
  void AddToFlood(const Interval& interval);
  double MostUsualCostPerRequest() const;
  double Evidence() const;
  double Threshold() const;
  bool IsFlood() const;
  bool IsCleared() const;
  bool HasNodeFewRequests() const;

  Rules rules_;
  double tolerance_;
  RequestCost past_;
  // There is one product for each of the stakes in the source file.
  std::array<double, 3> products_ = {1, 1, 1};
  // These two cover the intervals since the evidence was last at 1 or below.
  Interval run_;
  int intervals_against_node_ = 0;
  // These are logarithms of the evidence that the node has lately had more errors than are usual or excused, and more
  // inexcusable ones than are usual.
  double beyond_expected_ = 0;
  double inexcusable_beyond_usual_ = 0;
  bool has_excuse_ = false;
  // These two cover the latest intervals in a row in which much of the node's traffic failed, and little of its peers'.
  int flood_intervals_ = 0;
  double flood_errors_ = 0;
  // These cover all intervals. The last two are the errors that the node's share of all errors would give it, and
  // those that the past and the excuses would.
  RequestCost node_;
  RequestCost peers_;
  double cost_by_share_ = 0;
  double cost_by_past_ = 0;
  double requests_since_cost_ = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_SEQUENTIAL_COMPARISON_H_
