#include "coordinator/server/fleet/document_desk.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/fleet/facts.h"

namespace jettyfleet {
namespace {

// A node's files are read anew for each piece.
constexpr absl::Duration kPieceTime = absl::Seconds(60);

// The described one of that name, or the only one; nullptr: it is not said which.
const v1::ResourceDescription* ResourceNamed(const ClusterView& view, const std::string& name) {
  if (!name.empty()) return FindResource(view, name);
  return view.description.resources_size() == 1 ? &view.description.resources(0) : nullptr;
}

v1::InspectedResource Asked(const v1::ResourceDescription& resource) {
  v1::InspectedResource asked;
  asked.set_resource(resource.name());
  asked.set_unit(resource.unit());
  *asked.mutable_archives() = resource.identity().archives();
  *asked.mutable_configuration() = resource.identity().configuration();
  for (const auto& [name, folder] : resource.configuration()) asked.add_configuration(folder);
  return asked;
}

std::string AnyConnectedNode(const ClusterView& view) {
  for (const auto& [name, host] : view.nodes) {
    if (host.connected) return name;
  }
  return "";
}

}  // namespace

template <typename Response>
void DocumentDesk::Read(const std::string& cluster, const std::string& host, const v1::ReadDocument& what,
                        const std::shared_ptr<ResponseStream<Response>>& stream) {
  const auto reading = std::make_shared<Reading>(Reading{cluster, host, NewOperationId("p", clock_.WallNow()), what});
  reading->piece = [stream](const std::string& data) {
    Response response;
    response.set_data(data);
    stream->Write(std::move(response));
  };
  reading->done = [stream](const absl::Status& status) { stream->Close(status); };
  AskForNext(reading);
}

void DocumentDesk::AskForNext(const std::shared_ptr<Reading>& reading) {
  v1::Action action;
  *action.mutable_read_document() = reading->what;
  const auto answered = [this, reading](const v1::ActionResult& result) {
    const v1::DocumentPiece& piece = result.document();
    if (result.outcome() != v1::ActionResult::OUTCOME_DONE || !result.has_document()) {
      return reading->done(absl::UnavailableError(absl::StrCat(reading->host, ": ", result.message())));
    }
    if (reading->what.offset() > 0 && piece.sha256() != reading->sha256) {
      return reading->done(absl::AbortedError(
          absl::StrCat("the requested data changed on ", reading->host, " while it was being read; try again")));
    }
    reading->sha256 = piece.sha256();
    reading->piece(piece.data());
    reading->what.set_offset(reading->what.offset() + piece.data().size());
    if (piece.data().empty() || reading->what.offset() >= piece.size()) return reading->done(absl::OkStatus());
    AskForNext(reading);
  };
  const ClusterView& view = registry_.clusters().at(reading->cluster);
  const std::string name = absl::StrCat(reading->what.offset());
  if (agents_.Look(view, reading->host, reading->id, name, action, kPieceTime, answered)) return;
  reading->done(absl::UnavailableError(absl::StrCat("the agent on ", reading->host, " is not connected")));
}

void DocumentDesk::ReadConfiguration(const std::string& cluster, const v1::ReadConfigurationRequest& request,
                                     const std::shared_ptr<ResponseStream<v1::ReadConfigurationResponse>>& stream) {
  const ClusterView& view = registry_.clusters().at(cluster);
  const v1::ResourceDescription* const resource = ResourceNamed(view, request.resource());
  if (resource == nullptr) {
    return stream->Close(
        absl::FailedPreconditionError(absl::StrCat("specify a resource from the description of ", cluster,
                                                   " with --resource; to add a resource to the description, use "
                                                   "'jettyfleet describe' and "
                                                   "'jettyfleet apply'")));
  }
  const std::string node = request.node().empty() ? AnyConnectedNode(view) : request.node();
  if (!view.nodes.contains(node)) {
    return stream->Close(absl::NotFoundError(node.empty() ? absl::StrCat("no agent of ", cluster, " is connected")
                                                          : absl::StrCat(node, " is not a node of ", cluster)));
  }
  v1::ReadConfigurationResponse first;
  first.set_node(node);
  stream->Write(first);
  v1::ReadDocument what;
  *what.mutable_configuration() = Asked(*resource);
  Read(cluster, node, what, stream);
}

v1::ListEvidenceResponse DocumentDesk::ListEvidence(const std::string& cluster) const {
  v1::ListEvidenceResponse response;
  for (const auto& [name, view] : registry_.clusters()) {
    if (!cluster.empty() && name != cluster) continue;
    for (const auto& [node, host] : view.nodes) {
      for (const v1::EvidenceFact& evidence : host.report.evidence()) {
        v1::HostEvidence* const one = response.add_evidence();
        one->set_cluster(name);
        one->set_host(node);
        *one->mutable_evidence() = evidence;
        // Each host gives its own an id, and several may fall silent at the same time.
        one->mutable_evidence()->set_id(absl::StrCat(evidence.id(), "@", node));
      }
    }
  }
  std::sort(response.mutable_evidence()->begin(), response.mutable_evidence()->end(),
            [](const v1::HostEvidence& a, const v1::HostEvidence& b) {
              return FromProto(a.evidence().began_at()) < FromProto(b.evidence().began_at());
            });
  return response;
}

void DocumentDesk::ReadEvidence(const std::string& cluster, const std::string& id,
                                const std::shared_ptr<ResponseStream<v1::ReadEvidenceResponse>>& stream) {
  const v1::ListEvidenceResponse all = ListEvidence(cluster);
  // Earlier versions showed the host's own id alone.
  const std::string own = id.substr(0, id.find('@'));
  const auto found = std::find_if(all.evidence().begin(), all.evidence().end(), [&](const v1::HostEvidence& one) {
    return one.evidence().id() == id || one.evidence().id() == absl::StrCat(id, "@", one.host());
  });
  if (found == all.evidence().end()) {
    return stream->Close(absl::NotFoundError(
        absl::StrCat("there is no evidence ", id, "; 'jettyfleet evidence list' shows what is available")));
  }
  v1::ReadDocument what;
  what.set_evidence(own);
  Read(found->cluster(), found->host(), what, stream);
}

}  // namespace jettyfleet
