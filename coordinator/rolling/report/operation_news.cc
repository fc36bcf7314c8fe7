#include "coordinator/rolling/report/operation_news.h"

#include "common/proto_time.h"

namespace jettyfleet {

OperationNews NewsOf(const Operation& operation) {
  OperationNews news{.id = operation.id, .spec = operation.spec, .at = operation.began_at};
  news.resumed = operation.resumes > 0;
  news.ended = operation.end.has_value();
  if (!news.ended) return news;
  news.state = operation.end->state();
  news.reason = operation.end->reason();
  news.at = operation.ended_at;
  for (const NodeVisit& visit : operation.visits) {
    if (visit.ended && visit.report.problem().empty()) news.nodes.push_back(visit.node);
    if (visit.report.serves() == v1::ANSWER_YES) news.serving.push_back(visit.node);
    if (visit.report.serves() == v1::ANSWER_NO) news.silent.push_back(visit.node);
  }
  return news;
}

OperationNews NewsOf(const v1::OperationReport& report) {
  OperationNews news{.id = report.id(), .spec = report.spec(), .ended = true};
  news.state = report.state();
  news.reason = report.reason();
  news.at = FromProto(report.ended_at());
  for (const v1::NodeReport& node : report.nodes()) {
    if (node.has_ended_at() && node.problem().empty()) news.nodes.push_back(node.node());
  }
  return news;
}

}  // namespace jettyfleet
