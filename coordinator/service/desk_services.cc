#include "coordinator/service/desk_services.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/proto_time.h"
#include "coordinator/backup/snapshot_copy.h"

namespace jettyfleet {
namespace {

// One call under way, which its caller may give up. Owned by itself until gRPC is done with it.
class CheckCall final : public grpc::ServerUnaryReactor {
 public:
  CheckCall(CoreLoop& core, CheckDesk& checks) : core_(core), checks_(checks) {}

  // Core thread, once, before anything that OnCancel posts.
  void Run(const std::string& cluster, const v1::CheckRequest& request, v1::CheckReport* response,
           CheckDesk::Done done) {
    // gRPC may be done with this call before Check returns.
    const std::shared_ptr<uint64_t> caller = caller_;
    *caller = checks_.Check(cluster, request, response, std::move(done));
  }

  void OnCancel() override {
    core_.Post([&checks = checks_, caller = caller_] { checks.Cancel(*caller); });
  }

  void OnDone() override { delete this; }

 private:
  CoreLoop& core_;
  CheckDesk& checks_;
  const std::shared_ptr<uint64_t> caller_ = std::make_shared<uint64_t>(0);  // core thread
};

// Reads a backup into a stream, which owns it. One piece after the other, each when the one before has left: a slow
// client costs no memory.
struct BackupFeed {
  void WriteNext() {
    const auto out = stream.lock();
    if (is_sent) return out->Close(absl::OkStatus());
    v1::BackupPart part;
    std::string* const bytes = part.mutable_bytes();
    bytes->resize(kPieceBytes);
    ssize_t got = -1;
    do {
      got = read(file->fd.get(), bytes->data(), bytes->size());
    } while (got < 0 && errno == EINTR);
    if (got < 0)
      return out->Close(absl::UnavailableError(absl::StrCat("the backup cannot be read: ", std::strerror(errno))));
    bytes->resize(static_cast<std::size_t>(got));
    is_sent = got == 0;
    if (is_sent) *part.mutable_summary() = file->summary;
    out->Write(std::move(part));
  }

  std::weak_ptr<ResponseStream<v1::BackupPart>> stream;
  std::shared_ptr<BackupFile> file;
  bool is_sent = false;
};

class RouteService final : public DeskService<v1::RouteService> {
 public:
  using DeskService::DeskService;

  Reactor* ShowRoute(Context* context, const v1::RouteShowRequest* request, v1::RouteShowResponse* response) override {
    return Unary(context, "ShowRoute", request, response, [=, this](const Call& call) {
      std::string cluster;
      const absl::Status named = Name(request->cluster(), &cluster);
      named.ok() ? desks_.routes.Show(cluster, response, call.finish) : call.finish(named);
    });
  }

  Writer<v1::RouteProgress>* ApplyRoute(Context* context, const v1::RouteApplyRequest* request) override {
    return Route(context, "ApplyRoute", *request, &RouteDesk::Apply);
  }

  Writer<v1::RouteProgress>* DrainNode(Context* context, const v1::RouteDrainRequest* request) override {
    return Route(context, "DrainNode", *request, &RouteDesk::Drain);
  }

  Writer<v1::RouteProgress>* RestoreNode(Context* context, const v1::RouteRestoreRequest* request) override {
    return Route(context, "RestoreNode", *request, &RouteDesk::Restore);
  }

  Writer<v1::RouteProgress>* ShiftTraffic(Context* context, const v1::RouteShiftRequest* request) override {
    return Route(context, "ShiftTraffic", *request, &RouteDesk::Shift);
  }

 private:
  // Admits the caller, bounds what it said, and has the desk begin `change(desk, request, caller)` on the core.
  template <typename Request>
  Writer<v1::RouteProgress>* Route(Context* context, const char* method, const Request& asked,
                                   void (RouteDesk::*change)(const Request&, const RouteDesk::Caller&)) {
    const auto answer = [this, change](const Request& request, const std::string& who, const auto& stream) {
      const absl::Status bounded = CheckTexts({&request.request_id(), &request.cluster()}, {&request.why()});
      if (!bounded.ok()) return stream->Close(bounded);
      if (request.why().empty()) {
        return stream->Close(absl::InvalidArgumentError("the request has no reason; give one with --why"));
      }
      std::string cluster;
      if (const absl::Status named = Name(request.cluster(), &cluster); !named.ok()) return stream->Close(named);
      (desks_.routes.*change)(request, {cluster, who, request.why(), stream});
    };
    return Streaming<v1::RouteProgress>(context, method, asked, answer);
  }
};

class AccessService final : public DeskService<v1::AccessService> {
 public:
  using DeskService::DeskService;

  Reactor* DenyCertificates(Context* context, const v1::DenyCertificatesRequest* request,
                            v1::DenyCertificatesResponse* response) override {
    return UnaryNow(context, "DenyCertificates", request, response,
                    [=, this](const std::string&) { return desks_.access.Deny(*request, response); });
  }

  Reactor* TestAccess(Context* context, const v1::TestAccessRequest* request,
                      v1::TestAccessResponse* response) override {
    return UnaryNow(context, "TestAccess", request, response, [=, this](const std::string& who) {
      desks_.judge.Test(who, *request, response);
      return absl::OkStatus();
    });
  }
};

class YearService final : public DeskService<v1::YearService> {
 public:
  using DeskService::DeskService;

  Writer<v1::ReadYearResponse>* ReadYear(Context* context, const v1::ReadYearRequest* asked) override {
    const auto answer = [this](const auto& request, const std::string&, const auto& stream) {
      desks_.years.Read(request, stream);
    };
    return Streaming<v1::ReadYearResponse>(context, "ReadYear", *asked, answer);
  }
};

class PageService final : public DeskService<v1::PageService> {
 public:
  using DeskService::DeskService;

  Reactor* OpenPage(Context* context, const v1::OpenPageRequest*, v1::OpenPageResponse* response) override {
    return Unary(context, "OpenPage", nullptr, nullptr, [=, this](const Call& call) {
      desks_.where_page_is(response);
      if (response->port() == 0) {
        return call.finish(absl::FailedPreconditionError(
            "the web interface is not enabled; set page = ADDRESS:PORT in the coordinator's coordinator.conf "
            "and restart it"));
      }
      v1::PageHolder holder;
      holder.set_who(call.who);
      holder.set_serial(call.caller.serial);
      *holder.mutable_ends_at() = ToProto(std::min(call.caller.ends_at, absl::Now() + kLongestSession));
      const absl::StatusOr<std::string> word = desks_.pages.Invite(holder);
      if (!word.ok()) return call.finish(word.status());
      response->set_path(absl::StrCat("/sign-in?word=", *word));
      *response->mutable_until() = ToProto(absl::Now() + kInvitation);
      call.finish(absl::OkStatus());
    });
  }
};

class CheckService final : public DeskService<v1::CheckService> {
 public:
  using DeskService::DeskService;

  Reactor* Check(Context* context, const v1::CheckRequest* request, v1::CheckReport* response) override {
    auto* const reactor = new CheckCall(core_, desks_.checks);
    const auto answer = [=, this](const Call& call) {
      std::string cluster;
      const absl::Status named = Name(request->cluster(), &cluster);
      named.ok() ? reactor->Run(cluster, *request, response, call.finish) : call.finish(named);
    };
    return Unary(context, "Check", request, response, answer, reactor);
  }

  Reactor* ListChecks(Context* context, const v1::ListChecksRequest*, v1::ListChecksResponse* response) override {
    return UnaryNow(context, "ListChecks", nullptr, nullptr, [=, this](const std::string&) {
      *response = desks_.list_checks();
      return absl::OkStatus();
    });
  }
};

class StandbyService final : public DeskService<v1::StandbyService> {
 public:
  using DeskService::DeskService;

  Reactor* GetCoordinatorHosts(Context* context, const v1::GetCoordinatorHostsRequest* request,
                               v1::GetCoordinatorHostsResponse* response) override {
    return UnaryNow(context, "GetCoordinatorHosts", request, response, [=, this](const std::string&) {
      *response = desks_.standbys.Describe();
      return absl::OkStatus();
    });
  }

  Reactor* StartTakeover(Context* context, const v1::StartTakeoverRequest* request,
                         v1::StartTakeoverResponse* response) override {
    return Unary(context, "StartTakeover", request, response, [=, this](const Call& call) {
      const absl::Status bounded = CheckTexts({&request->request_id()}, {&request->why()});
      Once(call, bounded, request->request_id(), response, [&](const Done& done) {
        done(desks_.standbys.Begin(call.who, request->why(), response->mutable_takeover()));
      });
    });
  }

  Reactor* ReportStandby(Context* context, const v1::ReportStandbyRequest* request,
                         v1::ReportStandbyResponse* response) override {
    return UnaryNow(context, "ReportStandby", request, response, [=, this](const std::string&) {
      const v1::StandbyReport& report = request->report();
      const absl::Status bounded = CheckTexts({&report.host(), &report.version()}, {&report.why()});
      if (bounded.ok()) desks_.standbys.OnReport(report, response);
      return bounded;
    });
  }
};

}  // namespace

std::vector<std::unique_ptr<grpc::Service>> MakeDeskServices(CoreLoop& core, CallerGate& gate, const Desks& desks) {
  std::vector<std::unique_ptr<grpc::Service>> services;
  services.push_back(MakeFleetService(core, gate, desks));
  services.push_back(MakeWaveService(core, gate, desks));
  services.push_back(MakeScheduleService(core, gate, desks));
  services.push_back(std::make_unique<RouteService>(core, gate, desks));
  services.push_back(std::make_unique<AccessService>(core, gate, desks));
  services.push_back(std::make_unique<YearService>(core, gate, desks));
  services.push_back(std::make_unique<PageService>(core, gate, desks));
  services.push_back(std::make_unique<CheckService>(core, gate, desks));
  services.push_back(std::make_unique<StandbyService>(core, gate, desks));
  return services;
}

grpc::ServerWriteReactor<v1::BackupPart>* BackupService::Backup(Context* context, const v1::BackupRequest* request) {
  const auto feed = std::make_shared<BackupFeed>();
  const auto answer = [this, feed](const v1::BackupRequest& asked, const std::string&, const auto& stream) {
    const auto made = [feed, stream](const absl::StatusOr<std::shared_ptr<BackupFile>>& file) {
      if (!file.ok()) return stream->Close(file.status());
      feed->stream = stream;
      feed->file = *file;
      feed->WriteNext();
    };
    desk_.Make(
        asked, [stream] { return stream->over(); }, made);
  };
  return Streaming<v1::BackupPart>(context, "Backup", *request, answer, [feed] { feed->WriteNext(); });
}

grpc::ServerUnaryReactor* BackupService::ReportBackup(Context* context, const v1::ReportBackupRequest* request,
                                                      v1::ReportBackupResponse* response) {
  return UnaryNow(context, "ReportBackup", request, response, [this, request](const std::string&) {
    const absl::Status bounded = CheckTexts({}, {&request->problem()});
    if (bounded.ok()) desk_.Report(request->problem());
    return bounded;
  });
}

}  // namespace jettyfleet
