// What agents hold and is too long for one answer: a node's configuration, and evidence of an instance that did not
// answer.
#ifndef JETTYFLEET_COORDINATOR_SERVER_FLEET_DOCUMENT_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_FLEET_DOCUMENT_DESK_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "coordinator/rpc/response_stream.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/desk.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. Nothing of a document stays here.
class DocumentDesk : public Desk {
 public:
  DocumentDesk(const Desk& desk, Agents& agents) : Desk(desk), agents_(agents) {}

  // Both: `cluster` is known to the registry.
  void ReadConfiguration(const std::string& cluster, const v1::ReadConfigurationRequest& request,
                         const std::shared_ptr<ResponseStream<v1::ReadConfigurationResponse>>& stream);
  void ReadEvidence(const std::string& cluster, const std::string& id,
                    const std::shared_ptr<ResponseStream<v1::ReadEvidenceResponse>>& stream);

  // Empty `cluster`: of all.
  v1::ListEvidenceResponse ListEvidence(const std::string& cluster) const;

 private:
  struct Reading {
    std::string cluster;
    std::string host;
    std::string id;  // of this question, for the actions
    v1::ReadDocument what;
    std::string sha256;
    std::function<void(const std::string& data)> piece;
    Done done;
  };
  template <typename Response>
  void Read(const std::string& cluster, const std::string& host, const v1::ReadDocument& what,
            const std::shared_ptr<ResponseStream<Response>>& stream);
  void AskForNext(const std::shared_ptr<Reading>& reading);

  Agents& agents_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_FLEET_DOCUMENT_DESK_H_
