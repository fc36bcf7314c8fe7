// Who is calling an RPC, and whether they may.
#ifndef JETTYFLEET_COMMON_TLS_CALLER_H_
#define JETTYFLEET_COMMON_TLS_CALLER_H_

#include <google/protobuf/message.h>
#include <grpc/grpc.h>
#include <grpcpp/server_context.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "common/identity.h"
#include "common/mutex.h"
#include "common/tls/deny_list.h"

namespace jettyfleet {

// Calls that stay open, so that they end when their caller may no longer come in.

class OpenCalls;

// One of them. Owned by whoever answers the call, who closes it once gRPC is done, while the call is still there: in a
// reactor's OnDone. Any thread.
class OpenCall {
 public:
  ~OpenCall() { Close(); }
  OpenCall(const OpenCall&) = delete;
  OpenCall& operator=(const OpenCall&) = delete;

  void Close();

 private:
  friend class OpenCalls;
  struct Table {
    Mutex mutex;
    std::set<const OpenCall*> calls ABSL_GUARDED_BY(mutex);
  };

  OpenCall(std::shared_ptr<Table> table, grpc_call* call, std::string serial, absl::Time ends_at, bool looks)
      : table_(std::move(table)), call_(call), serial_(std::move(serial)), ends_at_(ends_at), looks_(looks) {}

  const std::shared_ptr<Table> table_;
  grpc_call* const call_;
  const std::string serial_;
  const absl::Time ends_at_;
  const bool looks_;
};

// Any thread.
class OpenCalls {
 public:
  // Of whoever has the certificate `serial`, which is valid until `ends_at`. `looks`: somebody who only looks on.
  std::shared_ptr<OpenCall> Add(grpc_call* call, std::string serial, absl::Time ends_at, bool looks);

  using Judge = std::function<absl::Status(const std::string& serial, absl::Time ends_at)>;
  // Whom `judge` does not let in any more is told why; what waits to be sent to him is dropped.
  void EndUnlessWelcome(const Judge& judge);
  // Those of people who look on: they ask again.
  void EndLooking(const absl::Status& why);
  std::size_t size() const;

 private:
  void End(const std::function<absl::Status(const OpenCall&)>& judge);

  const std::shared_ptr<OpenCall::Table> table_ = std::make_shared<OpenCall::Table>();
};

// What people may do.

enum class Right {
  kLook,
  kDrill,
  kDeploy,
  kPatch,
  kAdminister,
  kAnyChange,  // one of those that change something
  kOperation,  // the one that the request's operation is for
};

// That the RPC needs; nullopt: it is not for people.
std::optional<Right> RightFor(absl::string_view method);

// The commands that change something, with the right that each needs, for the manual.
std::vector<std::pair<std::string, Right>> CommandsWithRights();

// Knows what people may do on which cluster.
class RequestJudge {
 public:
  virtual ~RequestJudge() = default;
  // PermissionDenied: not this, or not there. On the core's thread, as Strip.
  virtual absl::Status Judge(const Identity& who, absl::string_view method,
                             const google::protobuf::Message& request) = 0;
  // Returns false if the secrets in the cluster's described requests have to be hidden from them.
  virtual bool MaySeeSecrets(const Identity& who, const std::string& cluster) = 0;
  // Takes out of the answer what is about clusters that they may not look at, and hides those secrets. False: all of it
  // is about such clusters.
  virtual bool Strip(const Identity& who, google::protobuf::Message* answer) = 0;
  // PermissionDenied: the name in the archive store belongs to others. Any thread.
  virtual absl::Status MayPush(const Identity& who, const std::string& archive) = 0;
};

// The caller itself.

struct Caller {
  Identity identity;
  std::string serial;  // empty when insecure
  absl::Time ends_at = absl::InfiniteFuture();  // its certificate
  // With AdmitStream only.
  std::shared_ptr<OpenCall> open;
};

// From the certificate that TLS has verified (see CoordinatorCredentials). Unauthenticated: there is none, or it does
// not say who its holder is.
absl::StatusOr<Caller> CallerOf(const grpc::ServerContextBase& context);

// The door of the coordinator's server. Owned by main; any thread may call it.
class CallerGate {
 public:
  // `deny_list` is borrowed and outlives it. `insecure` belongs to InsecureCoordinatorCredentials: every caller is then
  // the operator "insecure" of fleet "insecure". Agents are never let in without a certificate.
  CallerGate(DenyList* deny_list, bool insecure) : deny_list_(deny_list), insecure_(insecure) {}

  // OK: this caller may call `method` (see Authorize). Unauthenticated, PermissionDenied or Unavailable otherwise, with
  // one line for the caller.
  absl::StatusOr<Caller> Admit(const grpc::ServerContextBase& context, absl::string_view method);

  // The same for a call that stays open: until its `open` is closed, EndUnwelcome looks at it.
  absl::StatusOr<Caller> AdmitStream(grpc::ServerContextBase& context, absl::string_view method);
  // To be called every few seconds, and when somebody was denied: ends the streams of those whom Admit would refuse.
  void EndUnwelcome();
  // Other rules are in force: who looks on is judged anew.
  void EndLooking(const absl::Status& why) { streams_.EndLooking(why); }
  // That are open.
  std::size_t streams() const { return streams_.size(); }

  // Before anybody is let in; borrowed. nullptr: roles alone count.
  void set_judge(RequestJudge* judge) { judge_ = judge; }
  RequestJudge* judge() const { return judge_; }

 private:
  absl::StatusOr<Caller> Recognise(const grpc::ServerContextBase& context);

  // Whether somebody with this certificate may be here at all.
  absl::Status Judge(const std::string& serial, absl::Time ends_at);

  DenyList* const deny_list_;
  const bool insecure_;
  RequestJudge* judge_ = nullptr;
  OpenCalls streams_;
};

// Pure. `method` is an RPC's name in one of proto/*_service.proto, such as "GetStatus".
// PermissionDenied: not for this role, and which one it takes; a method that the table does not know is for nobody.
// It judges the role only: that an agent speaks for its own node is checked against its hello.
absl::Status Authorize(const Identity& caller, absl::string_view method);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_TLS_CALLER_H_
