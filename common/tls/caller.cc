#include "common/tls/caller.h"

#include <grpc/grpc_security_constants.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/pki/certificate.h"

namespace jettyfleet {
namespace {

enum class For { kHosts, kNodes, kReaders, kOperators, kAuthority };

// Each RPC, and what it needs. A certificate's role gives all of that; the access file may give less of it.
struct Rule {
  const char* method;
  For who;
  Right right = Right::kLook;
  const char* command = "";  // that people know it by
};

constexpr Rule kRules[] = {
    {"Session", For::kHosts},
    {"GetStatus", For::kReaders},
    {"TestAccess", For::kReaders},
    {"Discover", For::kReaders},
    {"Verify", For::kReaders},
    {"ListOperations", For::kReaders},
    {"GetOperation", For::kReaders},
    {"WatchOperation", For::kReaders},
    {"ListEvents", For::kReaders},
    {"OpenPage", For::kReaders},
    {"ListEvidence", For::kReaders},
    {"ReadEvidence", For::kOperators, Right::kAdminister, "evidence show"},
    {"ReadYear", For::kReaders},
    {"GetCoordinatorHosts", For::kReaders},
    {"StartTakeover", For::kOperators, Right::kAdminister, "drill start --scenario coordinator"},
    {"ReportStandby", For::kAuthority},
    {"ReadConfiguration", For::kOperators, Right::kAdminister, "describe --configuration"},
    {"Apply", For::kOperators, Right::kAdminister, "apply"},
    {"Plan", For::kReaders},
    {"Describe", For::kReaders},
    {"StartDrill", For::kOperators, Right::kDrill, "drill start"},
    {"DryRunDrill", For::kReaders},
    {"PlanRollout", For::kReaders},
    {"StartRollout", For::kOperators, Right::kOperation, "rollout start"},
    {"RollbackRollout", For::kOperators, Right::kDeploy, "rollout rollback"},
    {"PauseOperation", For::kOperators, Right::kAnyChange, "rollout pause"},
    {"ResumeOperation", For::kOperators, Right::kOperation, "rollout resume"},
    {"AbortOperation", For::kOperators, Right::kAnyChange, "abort"},
    {"ReturnNode", For::kOperators, Right::kPatch, "node back"},
    {"TakeBalancerOut", For::kOperators, Right::kPatch, "node out"},
    {"Restore", For::kOperators, Right::kAdminister, "restore"},
    {"ShowRoute", For::kReaders},
    {"ApplyRoute", For::kOperators, Right::kAdminister, "route apply"},
    {"DrainNode", For::kOperators, Right::kDrill, "route drain"},
    {"RestoreNode", For::kOperators, Right::kDrill, "route restore"},
    {"ShiftTraffic", For::kOperators, Right::kDrill, "route shift"},
    {"Check", For::kReaders},
    {"ListChecks", For::kReaders},
    {"PreparePush", For::kOperators, Right::kDeploy},
    {"PushArchive", For::kOperators, Right::kDeploy, "archive push"},
    {"ListArchives", For::kReaders},
    {"RemoveArchive", For::kOperators, Right::kDeploy, "archive remove"},
    {"FetchArchive", For::kNodes},
    {"Backup", For::kOperators, Right::kAdminister, "backup"},
    {"ReportBackup", For::kOperators, Right::kAdminister},
    {"ListSchedules", For::kReaders},
    {"ListOpenings", For::kReaders},
    {"PauseSchedules", For::kOperators, Right::kAdminister, "schedule pause"},
    {"ResumeSchedules", For::kOperators, Right::kAdminister, "schedule resume"},
    {"RunSchedule", For::kOperators, Right::kAdminister, "schedule run-now"},
    {"TestNotices", For::kOperators, Right::kAdminister, "notify test"},
    {"PlanFleet", For::kReaders},
    {"StartFleet", For::kOperators, Right::kOperation},
    {"ListFleet", For::kReaders},
    {"GetFleet", For::kReaders},
    {"PauseFleet", For::kOperators, Right::kAnyChange},
    {"ResumeFleet", For::kOperators, Right::kOperation},
    {"AbortFleet", For::kOperators, Right::kAnyChange},
    {"RollBackFleet", For::kOperators, Right::kDeploy},
    {"DenyCertificates", For::kAuthority},
};

const Rule* FindRule(absl::string_view method) {
  const auto found = std::find_if(std::begin(kRules), std::end(kRules),
                                  [method](const Rule& rule) { return method == rule.method; });
  return found == std::end(kRules) ? nullptr : found;
}

bool Includes(For who, Role role) {
  switch (who) {
    case For::kHosts:
      return role == Role::kAgent || role == Role::kLb;
    case For::kNodes:
      return role == Role::kAgent;
    case For::kReaders:
      return role == Role::kOperator || role == Role::kViewer;
    case For::kOperators:
      return role == Role::kOperator;
    // Who holds its key makes a certificate of this role for the call; nobody else but the coordinator's hosts has one.
    case For::kAuthority:
      return role == Role::kCoordinator;
  }
  return false;
}

const char* Needed(For who) {
  switch (who) {
    case For::kHosts:
      return "an agent's or load balancer's";
    case For::kNodes:
      return "an agent's";
    case For::kReaders:
      return "an operator's or viewer's";
    case For::kOperators:
      return "an operator's";
    case For::kAuthority:
      return "the CA's";
  }
  return "another";
}

}  // namespace

absl::StatusOr<Caller> CallerOf(const grpc::ServerContextBase& context) {
  const std::shared_ptr<const grpc::AuthContext> peer = context.auth_context();
  if (peer == nullptr || !peer->IsPeerAuthenticated()) {
    return absl::UnauthenticatedError("a client certificate is needed; create one with `jettyfleet pki issue`");
  }
  const std::vector<grpc::string_ref> pem = peer->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME);
  if (pem.size() != 1) {
    return absl::UnauthenticatedError("the connection must present exactly one client certificate");
  }
  absl::StatusOr<CertificateInfo> info = InspectCertificate(absl::string_view(pem[0].data(), pem[0].size()));
  if (!info.ok()) return absl::UnauthenticatedError(absl::StrCat("the client certificate: ", info.status().message()));
  absl::StatusOr<Identity> identity = ParseIdentity(info->uri);
  if (!identity.ok()) return absl::UnauthenticatedError(identity.status().message());
  return Caller{*std::move(identity), std::move(info->serial), info->not_after, nullptr};
}

absl::StatusOr<Caller> CallerGate::Admit(const grpc::ServerContextBase& context, absl::string_view method) {
  absl::StatusOr<Caller> caller = Recognise(context);
  if (!caller.ok()) return caller;
  if (absl::Status may = Authorize(caller->identity, method); !may.ok()) return may;
  return caller;
}

absl::StatusOr<Caller> CallerGate::AdmitStream(grpc::ServerContextBase& context, absl::string_view method) {
  absl::StatusOr<Caller> caller = Admit(context, method);
  if (caller.ok()) {
    caller->open = streams_.Add(context.c_call(), caller->serial, caller->ends_at, RightFor(method) == Right::kLook);
  }
  return caller;
}

void CallerGate::EndUnwelcome() {
  // There is no certificate then.
  if (insecure_) return;
  streams_.EndUnlessWelcome([this](const std::string& serial, absl::Time ends_at) { return Judge(serial, ends_at); });
}

absl::Status CallerGate::Judge(const std::string& serial, absl::Time ends_at) {
  if (ends_at < absl::Now()) {
    return absl::UnauthenticatedError(absl::StrCat("certificate ", serial, " has expired; ask for a new one"));
  }
  return deny_list_->Check(serial);
}

absl::StatusOr<Caller> CallerGate::Recognise(const grpc::ServerContextBase& context) {
  if (insecure_) {
    return Caller{Identity{"insecure", Role::kOperator, "", "insecure"}, "", absl::InfiniteFuture(), nullptr};
  }
  absl::StatusOr<Caller> caller = CallerOf(context);
  if (!caller.ok()) return caller;
  if (absl::Status welcome = Judge(caller->serial, caller->ends_at); !welcome.ok()) return welcome;
  return caller;
}

absl::Status Authorize(const Identity& caller, absl::string_view method) {
  const Rule* const rule = FindRule(method);
  if (rule == nullptr) return absl::PermissionDeniedError(absl::StrCat("nobody may call '", method, "'"));
  if (Includes(rule->who, caller.role)) return absl::OkStatus();
  return absl::PermissionDeniedError(
      absl::StrCat(DescribeIdentity(caller), " may not call ", method, "; use ", Needed(rule->who), " certificate"));
}

std::optional<Right> RightFor(absl::string_view method) {
  const Rule* const rule = FindRule(method);
  const bool is_for_people = rule != nullptr && (rule->who == For::kReaders || rule->who == For::kOperators);
  return is_for_people ? std::optional(rule->right) : std::nullopt;
}

std::vector<std::pair<std::string, Right>> CommandsWithRights() {
  std::vector<std::pair<std::string, Right>> commands;
  for (const Rule& rule : kRules) {
    if (*rule.command != '\0') commands.emplace_back(rule.command, rule.right);
  }
  return commands;
}

void OpenCall::Close() {
  const MutexLock lock(table_->mutex);
  table_->calls.erase(this);
}

std::shared_ptr<OpenCall> OpenCalls::Add(grpc_call* call, std::string serial, absl::Time ends_at, bool looks) {
  std::shared_ptr<OpenCall> open(new OpenCall(table_, call, std::move(serial), ends_at, looks));
  const MutexLock lock(table_->mutex);
  table_->calls.insert(open.get());
  return open;
}

void OpenCalls::EndUnlessWelcome(const Judge& judge) {
  End([&judge](const OpenCall& open) { return judge(open.serial_, open.ends_at_); });
}

void OpenCalls::EndLooking(const absl::Status& why) {
  End([&why](const OpenCall& open) { return open.looks_ ? why : absl::OkStatus(); });
}

void OpenCalls::End(const std::function<absl::Status(const OpenCall&)>& judge) {
  std::vector<std::pair<grpc_call*, absl::Status>> to_end;
  {
    const MutexLock lock(table_->mutex);
    for (const OpenCall* const open : table_->calls) {
      absl::Status welcome = judge(*open);
      if (welcome.ok()) continue;
      grpc_call_ref(open->call_);
      to_end.emplace_back(open->call_, std::move(welcome));
    }
  }
  // Not under the lock: gRPC may call a reactor back from here.
  for (const auto& [call, why] : to_end) {
    grpc_call_cancel_with_status(call, static_cast<grpc_status_code>(why.code()), std::string(why.message()).c_str(),
                                 nullptr);
    grpc_call_unref(call);
  }
}

std::size_t OpenCalls::size() const {
  const MutexLock lock(table_->mutex);
  return table_->calls.size();
}

}  // namespace jettyfleet
