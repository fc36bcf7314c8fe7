#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "client/command/commands.h"
#include "common/description/label.h"
#include "common/json.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

// One JSON object whose list of clusters is written as they come.
class ClustersAsJson {
 public:
  explicit ClustersAsJson(const Console& console) : console_(console) {}

  // `head` is the answer without its clusters.
  void Begin(const v1::GetStatusResponse& head) {
    if (begun_) return;
    begun_ = true;
    rest_ = ToJson(head);
    const std::size_t list = rest_.find("[]");  // the clusters are the first field
    console_.out << rest_.substr(0, list + 1);
    rest_.erase(0, list + 1);
  }

  void Add(const v1::ClusterStatus& cluster) {
    const std::string text = ToJson(cluster);
    console_.out << (empty_ ? "\n  " : ",\n  ") << absl::StrReplaceAll(absl::StripSuffix(text, "\n"), {{"\n", "\n  "}});
    empty_ = false;
  }

  void End() { console_.out << (empty_ ? "" : "\n ") << rest_ << std::flush; }

  bool empty() const { return empty_; }

 private:
  const Console& console_;
  std::string rest_;
  bool begun_ = false;
  bool empty_ = true;
};

// Calls `take` with one page after the other, and with one at least; each holds only the clusters that match. Anything
// but yes: the error has been printed.
ExitCode ReadClusters(Session& session, const std::string& selector, v1::GetStatusRequest request,
                      const std::function<void(v1::GetStatusResponse* page)>& take) {
  const auto terms = selector.empty() ? std::vector<LabelTerm>() : ParseSelector(selector);
  if (!terms.ok()) return FailUsage(session.console(), terms.status().message());
  const auto is_other = [&terms](const v1::ClusterStatus& cluster) { return !Matches(*terms, cluster.description()); };
  bool matched = selector.empty();
  request.set_in_pages(true);
  do {
    v1::GetStatusResponse page;
    const grpc::Status status = session.Call(&FleetStub::GetStatus, request, &page);
    if (!status.ok()) return session.Fail(status);
    request.set_after(page.next());
    auto& clusters = *page.mutable_clusters();
    clusters.erase(std::remove_if(clusters.begin(), clusters.end(), is_other), clusters.end());
    matched = matched || !clusters.empty();
    take(&page);
  } while (!request.after().empty());
  if (matched) return kExitYes;
  return FailUsage(session.console(),
                   absl::StrCat("no cluster's labels match ", Harmless(selector), "; see jettyfleet clusters"));
}

}  // namespace

ExitCode ChooseClusters(Session& session, const std::string& selector, v1::GetStatusResponse* chosen) {
  v1::GetStatusRequest request;
  request.set_summary(true);
  return ReadClusters(session, selector, request, [chosen](v1::GetStatusResponse* page) {
    for (v1::ClusterStatus& cluster : *page->mutable_clusters()) *chosen->add_clusters() = std::move(cluster);
    chosen->set_coordinator(page->coordinator());
    chosen->set_epoch(page->epoch());
  });
}

ExitCode PrintClustersAsJson(Session& session, const std::string& selector, bool* all_healthy) {
  *all_healthy = true;
  ClustersAsJson json(session.console());
  v1::GetStatusResponse head;
  const ExitCode read = ReadClusters(session, selector, {}, [&](v1::GetStatusResponse* page) {
    head.set_coordinator(page->coordinator());
    head.set_epoch(page->epoch());
    if (page->has_certificate_ends_at()) *head.mutable_certificate_ends_at() = page->certificate_ends_at();
    if (page->has_coordinator_hosts()) *head.mutable_coordinator_hosts() = page->coordinator_hosts();
    for (const v1::ClusterStatus& cluster : page->clusters()) {
      json.Begin(head);
      json.Add(cluster);
      *all_healthy = *all_healthy && cluster.healthy() == v1::ANSWER_YES;
    }
  });
  if (read != kExitYes) return read;
  *all_healthy = *all_healthy && !json.empty();
  json.Begin(head);
  json.End();
  return kExitYes;
}

}  // namespace jettyfleet
