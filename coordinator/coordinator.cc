#include "coordinator/coordinator.h"

#include <grpcpp/server_builder.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <limits>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/hints.h"
#include "common/log.h"
#include "common/render/fleet_views.h"
#include "common/tls/caller.h"
#include "common/tls/credentials.h"
#include "common/tls/tls_files.h"
#include "common/version.h"
#include "coordinator/archive/archive_table.h"
#include "coordinator/archive/content_store.h"
#include "coordinator/backup/full_backup.h"
#include "coordinator/backup/restored_restrictions.h"
#include "coordinator/check/judge.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/core/steady_clock.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/registry.h"
#include "coordinator/host_history.h"
#include "coordinator/http/http_server.h"
#include "coordinator/journal/sqlite_journal.h"
#include "coordinator/notice/notices.h"
#include "coordinator/probe/alert_query.h"
#include "coordinator/probe/http_traffic_probe.h"
#include "coordinator/releases/deployments.h"
#include "coordinator/releases/differences.h"
#include "coordinator/releases/release_names.h"
#include "coordinator/rolling/report/operation_news.h"
#include "coordinator/rpc/grpc_status.h"
#include "coordinator/rpc/listener.h"
#include "coordinator/rpc/port_monitor.h"
#include "coordinator/server/access/access_desk.h"
#include "coordinator/server/access/access_judge.h"
#include "coordinator/server/agent/agent_desk.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/agent/suspicions.h"
#include "coordinator/server/apply/apply_desk.h"
#include "coordinator/server/archive/archive_desk.h"
#include "coordinator/server/backup/backup_desk.h"
#include "coordinator/server/change/change_desk.h"
#include "coordinator/server/check/check_desk.h"
#include "coordinator/server/check/check_run.h"
#include "coordinator/server/event/event_log.h"
#include "coordinator/server/fleet/fleet_desk.h"
#include "coordinator/server/metrics/metrics_page.h"
#include "coordinator/server/notice/notice_desk.h"
#include "coordinator/server/page/page_desk.h"
#include "coordinator/server/page/page_port.h"
#include "coordinator/server/readmission/controller.h"
#include "coordinator/server/recover/recover_desk.h"
#include "coordinator/server/rolling/alert_watch.h"
#include "coordinator/server/rolling/dry_run_desk.h"
#include "coordinator/server/rolling/earlier_targets.h"
#include "coordinator/server/rolling/operation_desk.h"
#include "coordinator/server/rolling/rollout_desk.h"
#include "coordinator/server/rolling/stray_desk.h"
#include "coordinator/server/route/route_desk.h"
#include "coordinator/server/schedule/schedule_desk.h"
#include "coordinator/server/standby/standby_desk.h"
#include "coordinator/server/wave/wave_desk.h"
#include "coordinator/server/year/year_desk.h"
#include "coordinator/service/agent_service.h"
#include "coordinator/service/archive_services.h"
#include "coordinator/service/desk_services.h"

namespace jettyfleet {
namespace {

constexpr int kMaxMessageBytes = 4 << 20;
constexpr std::chrono::seconds kCallsMayEnd{1};
// A peer without a certificate holds a connection for this long at most. Agents and clients give up after 20 s.
constexpr int kHandshakeTimeoutMs = 30'000;

constexpr absl::Duration kCertificateInterval = absl::Seconds(10);
constexpr absl::Duration kClockInterval = absl::Milliseconds(100);
constexpr absl::Duration kNeededReleasesInterval = absl::Seconds(30);
// Less is the clock being adjusted, and nobody's concern.
constexpr absl::Duration kClockNews = absl::Seconds(1);
// For all recipients together: 32 at most, and 20 s for each.
constexpr absl::Duration kLongestNotice = absl::Minutes(12);

constexpr char kHowToGive[] = "; on its host, as root, run: systemctl reload jettyfleet-coordinator";

// Where the certificate lies that connections are shown.
std::string ServedIn(const CoordinatorSettings& settings) { return absl::StrCat(settings.state, "/tls"); }

std::unique_ptr<TrafficProbe> MakeProbe() { return std::make_unique<HttpTrafficProbe>(); }

// What is on disk, opened, and who this coordinator is.
struct Stores {
  std::shared_ptr<grpc::ServerCredentials> credentials;
  std::optional<TlsMaterial> material;  // none: insecure
  std::string fleet = "insecure";
  std::unique_ptr<SqliteJournal> journal;
  std::string uuid;
  uint64_t epoch = 0;
  HostHistory hosts;
  std::unique_ptr<ContentStore> contents;
  std::unique_ptr<ArchiveTable> archives;

  absl::Status Open(const CoordinatorSettings& settings) {
    if (!settings.insecure) {
      absl::StatusOr<TlsMaterial> loaded = LoadTlsFiles(TlsFilesIn(settings.pki), SystemClock().WallNow());
      if (!loaded.ok()) return loaded.status();
      fleet = loaded->identity.fleet;
      material = *std::move(loaded);
    }
    auto opened = SqliteJournal::Open(settings.state);
    if (!opened.ok()) return opened.status();
    journal = *std::move(opened);
    // Not before: the journal makes the state folder.
    auto served = material.has_value() ? CoordinatorCredentials(*material, ServedIn(settings))
                                       : InsecureCoordinatorCredentials(settings.listen);
    if (!served.ok()) return served.status();
    credentials = *std::move(served);
    auto known = journal->fleet_store().CoordinatorUuid();
    if (!known.ok()) return known.status();
    uuid = *std::move(known);
    const auto next = journal->fleet_store().NextEpoch();
    if (!next.ok()) return next.status();
    epoch = *next;
    if (auto noted = RecordStart(settings.host, kVersion, SystemClock().WallNow(), journal->note_store()); noted.ok()) {
      hosts = *std::move(noted);
    } else {
      LogWarning(
          absl::StrCat("'jettyfleet status' cannot show which host runs the coordinator: ", noted.status().message()));
    }
    auto store = ContentStore::Open(settings.state + "/archives");
    if (!store.ok()) return store.status();
    contents = *std::move(store);
    auto table = ArchiveTable::Open(settings.state + "/archives/index.json");
    if (!table.ok()) return table.status();
    archives = *std::move(table);
    return absl::OkStatus();
  }
};

// Members are made in their order, and each borrows only what stands above it.
class Parts final : public Coordinator {
 public:
  Parts(const CoordinatorSettings& settings, Stores stores)
      : settings_(settings), stores_(std::move(stores)), deny_list_(settings.deny_list) {
    gate_.set_judge(&judge_);
    registry_.set_hides_names(!settings_.access.empty());
    operations_.set_follower([this](const Operation& operation) {
      readmission_.OnOperation(operation);
      const OperationNews news = NewsOf(operation);
      schedules_.OnOperation(news);
      metrics_.OnOperation(news);
      notices_.Tell(NoticeOf(news));
      waves_.OnOperation(news);
      if (news.ended) years_.OnEnded(news.id);
      if (news.ended && operation.policy.changes_release()) KeepNeededReleases(operation.cluster);
      // This comes after the others, because it may begin a rollback.
      rollouts_.OnOperation(operation);
      if (news.ended) strays_.OnChanged(operation.cluster);
    });
    operations_.set_onlooker([this](const Operation& operation, const ClusterView& view) {
      readmission_.OnOperation(operation);
      for (v1::Notice& notice : visits_.News(operation, view, clock_.WallNow())) notices_.Tell(std::move(notice));
    });
    operations_.set_adviser([this](const Operation& operation, const ClusterView& view, OperationInput* input) {
      alerts_.Update(operation, view, input);
      input->shared_directory = directories_.Against(operation);
    });
    operations_.set_version_source(std::bind_front(&ReleaseNames::ChangeOf, &versions_));
    fleet_.set_status_filler(
        [this](const v1::GetStatusRequest& request, const ClusterView& view, v1::ClusterStatus* status) {
          if (const Operation* const paused = operations_.FindPaused(view.cluster)) {
            status->set_operation_paused(true);
            *status->mutable_next() =
                MakeStep(ContinueCommand(paused->spec, paused->id, HintUse::kNow), "continues with the next node");
          }
          for (v1::Wait& wait : operations_.CurrentWaits(view.cluster)) *status->add_waits() = std::move(wait);
          versions_.FillDeployedVersions(view, status);
          versions_.FillReleases(view, status);
          if (request.with_history()) versions_.FillHistories(view, status);
        });
    applies_.set_follower(
        {.described = [this](const std::string& cluster) { schedules_.OnDescribed(cluster); },
         .changed = [this](const std::string& cluster, const std::string& id) { schedules_.OnApplied(cluster, id); }});
    backups_.set_follower({.on_begin = [this] { access_.StoreFiles(); },
                           .on_made = [this](absl::Time at) { metrics_.OnBackup(at); },
                           .on_report = [this] { CollectTroubles(); }});
    agents_.set_callbacks(
        {.on_changed =
             [this](const std::string& cluster) {
               changes_.OnChanged(cluster);
               operations_.OnChanged(cluster);
               events_.OnAppended();
               recover_.OnChanged(cluster);
               checks_.OnChanged(cluster);
               readmission_.OnChanged(cluster);
               strays_.OnChanged(cluster);
               pages_.OnChanged(cluster);
               suspicions_.OnChanged(cluster, !claims_.HolderOf(cluster).empty());
               notices_.OnChanged(cluster);
             },
         .still_welcome = [this](const std::string& serial) { return deny_list_.Check(serial); },
         .is_claimed = [this](const std::string& cluster) { return !claims_.HolderOf(cluster).empty(); }});
  }

  ~Parts() override {
    port_monitor_.reset();
    // The core thread still reads the listener, so it is only stopped here.
    if (listener_ != nullptr) listener_->Stop();
    if (server_ != nullptr) server_->Shutdown(std::chrono::system_clock::now() + kCallsMayEnd);
    ending_ = true;
    for (auto& [loop, thread] : threads_) {
      loop->Stop();
      thread.join();
    }
  }

  absl::Status Start() {
    if (const absl::Status resumed = Resume(); !resumed.ok()) return resumed;
    if (const absl::Status listening = Listen(); !listening.ok()) return listening;
    for (CoreLoop* const loop : {&core_, &archive_loop_, &calendar_loop_, &notice_loop_, &page_loop_}) {
      threads_.emplace_back(loop, std::thread([loop] { loop->Run(); }));
    }
    archives_.Start();
    core_.Post([this] { access_.Start(); });
    core_.Post([this] { agents_.Start(); });
    core_.Post([this] { FollowClock(); });
    core_.Post([this] { FollowNeededReleases(); });
    core_.Post([this] { schedules_.Start([this](const std::string& id) { return FindEnded(id); }); });
    core_.Post([this] { notices_.Start(); });
    core_.Post([this] { waves_.Start(); });
    core_.Post([this] { years_.Start(); });
    core_.Post([this] { standbys_.Start(); });
    if (stores_.hosts.moved) {
      core_.Post([this] {
        const v1::CoordinatorHosts& known = stores_.hosts.known;
        events_.Add(
            "", "",
            absl::StrCat("the coordinator has moved from ", known.hosts(1).host(), " to ", known.hosts(0).host()));
      });
    }
    if (page_port_ != nullptr) core_.Post([this] { pages_.Start(); });
    core_.Post([this] { SweepHistory(); });
    core_.Post([this] { LookAtOwnFiles(); });
    if (settings_.feed_watchdog != nullptr) {
      // The way through the core thread lets the watchdog notice a core that hangs, too.
      port_monitor_.emplace(listener_->address(), settings_.watchdog_timeout,
                            [this] { core_.Post(settings_.feed_watchdog); });
    }
    return absl::OkStatus();
  }

  int port() const override { return listener_->address().port(); }
  bool Idle() override {
    std::promise<bool> idle;
    core_.Post([this, &idle] { idle.set_value(claims_.empty() && backups_.idle()); });
    return idle.get_future().get();
  }
  void SetHostProblems(const std::vector<std::string>& problems) override {
    core_.Post([this, problems] {
      if (problems == host_problems_) return;
      for (const std::string& problem : problems) {
        if (std::ranges::count(host_problems_, problem) == 0) LogWarning(problem);
      }
      host_problems_ = problems;
      CollectTroubles();
    });
  }
  std::string Words() const override {
    return absl::StrCat("coordinator ", stores_.uuid, " of fleet ", stores_.fleet, ", epoch ", stores_.epoch,
                        ", listening on ", settings_.listen);
  }

 private:
  absl::Status Resume() {
    const absl::Status admitted =
        AdmitRestoredJournal(notes_, {settings_.access, settings_.deny_list, settings_.insecure});
    if (!admitted.ok()) return admitted;
    if (const absl::Status opened = access_.Open(); !opened.ok()) return opened;
    if (const absl::Status opened = fleet_.Open(); !opened.ok()) return opened;
    if (const absl::Status recalled = RecallEarlierTargets(notes_, &registry_); !recalled.ok()) return recalled;
    if (const absl::Status opened = schedules_.Open([this] { return EndedDrills(); }); !opened.ok()) return opened;
    if (const absl::Status opened = notices_.Open(); !opened.ok()) return opened;
    if (const absl::Status opened = metrics_.Open(); !opened.ok()) return opened;
    if (const absl::Status opened = backups_.Open(); !opened.ok()) return opened;
    if (const absl::Status opened = pages_.Open(); !opened.ok()) return opened;
    if (const absl::Status opened = standbys_.Open(); !opened.ok()) return opened;
    if (const absl::Status opened = readmission_.Open(); !opened.ok()) return opened;
    KeepNeededReleases();
    if (const absl::Status recalled = RecallStarts(); !recalled.ok()) return recalled;
    if (const absl::Status resumed = operations_.Resume(stores_.uuid, stores_.epoch); !resumed.ok()) return resumed;
    if (const absl::Status resumed = applies_.Resume(); !resumed.ok()) return resumed;
    // After what was under way, which holds its cluster.
    if (const absl::Status resumed = rollouts_.Resume(); !resumed.ok()) return resumed;
    return waves_.Resume();
  }

  absl::Status RecallStarts() {
    static constexpr char kStarts[] = "start-ms/";
    const auto stored = notes_.All(kStarts);
    if (!stored.ok()) return stored.status();
    StartTimes::Times known;
    for (const auto& [key, text] : *stored) {
      int64_t milliseconds = 0;
      if (absl::SimpleAtoi(text, &milliseconds)) known[key] = absl::Milliseconds(milliseconds);
    }
    agents_.RecallStarts(std::move(known), [this](const std::string& key, absl::Duration took) {
      // The next start tells it again.
      notes_.Put(absl::StrCat(kStarts, key), absl::StrCat(absl::ToInt64Milliseconds(took))).IgnoreError();
    });
    return absl::OkStatus();
  }

  absl::Status ServePage() {
    if (settings_.page.listen.empty()) return absl::OkStatus();
    PageSettings page = settings_.page;
    page.issued = absl::StrCat(settings_.pki, "/page.pem");
    auto opened = PagePort::Open(page, stores_.material.has_value() ? &*stores_.material : nullptr,
                                 std::bind_front(&PageDesk::Answer, &pages_));
    if (!opened.ok()) return absl::Status(opened.status().code(), absl::StrCat("page: ", opened.status().message()));
    page_port_ = *std::move(opened);
    pages_.set_secure(page_port_->reached_by_tls());
    return absl::OkStatus();
  }

  void DescribePage(v1::OpenPageResponse* where) const {
    if (page_port_ != nullptr) page_port_->Describe(where);
  }

  absl::Status Listen() {
    // Before anybody can ask for it.
    if (const absl::Status served = ServePage(); !served.ok()) return served;
    auto listener = PortListener::Open(settings_.listen);
    if (!listener.ok()) return listener.status();
    listener_ = *std::move(listener);
    grpc::ServerBuilder builder;
    acceptor_ = builder.experimental().AddExternalConnectionAcceptor(
        grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD, stores_.credentials);
    for (const auto& service : services_) builder.RegisterService(service.get());
    for (grpc::Service* const service :
         std::vector<grpc::Service*>{&agent_service_, &archive_service_, &fetch_service_, &backup_service_}) {
      builder.RegisterService(service);
    }
    builder.SetMaxReceiveMessageSize(kMaxMessageBytes);
    // What the answer says beside its list fits in as well.
    builder.SetMaxSendMessageSize(kLongestAnswerBytes + kPageBytes);
    // The listener's KeepAlive finds out who is gone; gRPC would set a timer anew for every message that comes in.
    builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, std::numeric_limits<int>::max());
    builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 5'000);
    builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeTimeoutMs);
    server_ = builder.BuildAndStart();
    if (server_ == nullptr) {
      return absl::UnavailableError("the gRPC server failed to start; set GRPC_VERBOSITY=ERROR to see why");
    }
    listener_->Start([this](int listening, int connection) {
      grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters parameters;
      parameters.listener_fd = listening;
      parameters.fd = connection;
      acceptor_->HandleNewConnection(&parameters);
    });
    if (settings_.metrics.empty()) return absl::OkStatus();
    const bool plain = IsLoopback(settings_.metrics) || !stores_.material.has_value();
    auto served = HttpServer::Start(settings_.metrics, plain ? nullptr : &*stores_.material,
                                    std::bind_front(&MetricsPage::Answer, &metrics_));
    if (!served.ok()) return absl::Status(served.status().code(), absl::StrCat("metrics: ", served.status().message()));
    metrics_server_ = *std::move(served);
    return absl::OkStatus();
  }

  // Of every cluster, the newest last, as far as they are listed.
  std::vector<OperationNews> EndedDrills() {
    v1::ListOperationsResponse list;
    std::vector<OperationNews> news;
    const auto any = [](const v1::DrillSpec&) { return true; };
    if (!operations_.Recall("", any, &list).ok()) return news;
    for (const v1::OperationReport& report : list.operations()) {
      if (report.has_ended_at()) news.push_back(NewsOf(report));
    }
    std::sort(news.begin(), news.end(), [](const auto& a, const auto& b) { return a.at < b.at; });
    return news;
  }

  std::optional<OperationNews> FindEnded(const std::string& id) {
    v1::OperationReport report;
    if (!operations_.Get("", id, &report).ok() || !report.has_ended_at()) return std::nullopt;
    return NewsOf(report);
  }

  void SweepHistory() {
    core_.PostAfter(sweep_.Sweep(), [this] { SweepHistory(); });
  }

  void LookAtOwnFiles() {
    core_.PostAfter(kCertificateInterval, [this] { LookAtOwnFiles(); });
    if (renewal_.has_value()) FollowCertificate();
    CollectTroubles();
  }

  // Looks at `cluster` again, or at all clusters if it is empty.
  void KeepNeededReleases(const std::string& cluster = "") {
    bool has_changed = false;
    for (const auto& [name, view] : registry_.clusters()) {
      if (!cluster.empty() && name != cluster) continue;
      std::set<std::string> needed = NeededReleases(view);
      has_changed |= needed != needed_releases_[name];
      needed_releases_[name] = std::move(needed);
    }
    if (!has_changed) return;
    std::set<std::string> all;
    for (const auto& [name, needed] : needed_releases_) all.insert(needed.begin(), needed.end());
    archives_.SetNeeded(std::move(all));
  }

  // A site may put a release in place with its own tools at any time.
  void FollowNeededReleases() {
    core_.PostAfter(kNeededReleasesInterval, [this] { FollowNeededReleases(); });
    KeepNeededReleases();
  }

  void WorkOnRelease(const std::string& cluster, const ReleaseWork& work, const Desk::Done& done) {
    switch (work.kind) {
      case ReleaseWork::Kind::kVerifyOrReplace:
        return rollouts_.VerifyOrReplace(cluster, work.node, done);
      case ReleaseWork::Kind::kCatchUp:
        return rollouts_.CatchUp(cluster, work.node, done);
      case ReleaseWork::Kind::kCatchUpOrKeepFiles:
        return rollouts_.CatchUpOrKeepFiles(cluster, work.node, done);
    }
  }

  void CollectTroubles() {
    std::vector<std::string> troubles;
    const auto look = [&troubles](absl::string_view what, const absl::Status& problem) {
      if (problem.ok()) return;
      troubles.push_back(absl::StrCat(what, problem.message(), absl::IsPermissionDenied(problem) ? kHowToGive : ""));
    };
    look("", deny_list_.Look().problem);
    look("", access_file_.Look().problem);
    if (renewal_.has_value()) look("new certificate was not loaded: ", renewal_->problem());
    if (renewal_.has_value() && !deny_list_.Check(renewal_->material().info.serial).ok()) {
      troubles.push_back(
          "own certificate is on the deny list, but agents and clients do not check that list and still trust the "
          "certificate. If the private key is compromised, follow \"Replace the authority\" in the manual "
          "(reference/access.md). "
          "Otherwise, remove the certificate from the deny list");
    }
    if (page_port_ != nullptr) look("page: ", page_port_->problem(clock_.WallNow()));
    if (const std::string refusing = listener_->Problem(); !refusing.empty()) troubles.push_back(refusing);
    if (!backups_.problem().empty()) troubles.push_back(backups_.problem());
    troubles.insert(troubles.end(), host_problems_.begin(), host_problems_.end());
    for (const auto& [cluster, message] : operations_.set_aside()) troubles.push_back(message);
    if (const std::string alone = standbys_.Trouble(); !alone.empty()) troubles.push_back(alone);
    for (const std::string& trouble : troubles) {
      const std::vector<std::string>& known = registry_.coordinator_troubles();
      if (std::find(known.begin(), known.end(), trouble) == known.end()) notices_.Tell(NoticeOfTrouble(trouble));
    }
    registry_.set_coordinator_troubles(troubles);
    std::vector<std::string> warnings = access_file_.Look().warnings;
    warnings.insert(warnings.begin(), settings_.warnings.begin(), settings_.warnings.end());
    warnings.insert(warnings.end(), notices_.warnings().begin(), notices_.warnings().end());
    if (const std::string full = archives_.snapshot()->warning; !full.empty()) warnings.push_back(full);
    registry_.set_coordinator_warnings(std::move(warnings));
  }

  // Once the host's clock was set back, its time counts again as soon as only drills and rollouts are under way: those
  // can be moved back with it. Checks and whatever else changes a cluster are over within minutes.
  void FollowClock() {
    core_.PostAfter(kClockInterval, [this] { FollowClock(); });
    if (clock_.Ahead() == absl::ZeroDuration() || !checks_.idle() || !dry_runs_.idle()) return;
    for (const std::string& cluster : claims_.Held()) {
      if (claims_.HolderOf(cluster) != operations_.RunningOn(cluster)) return;
    }
    const absl::Duration by = clock_.Rejoin();
    registry_.MoveBack(by);
    agents_.MoveBack(by);
    operations_.OnClockSetBack();
    if (by < kClockNews) return;
    events_.Add("", "",
                absl::StrCat("the clock of the coordinator's host was set back by ",
                             absl::FormatDuration(absl::Floor(by + absl::Milliseconds(500), absl::Seconds(1))),
                             "; earlier timestamps are ahead by that amount"));
  }

  void FollowCertificate() {
    const bool renewed = renewal_->Renewed(clock_.WallNow());
    if (page_port_ != nullptr) page_port_->Follow(renewal_->material());
    if (!renewed) return;
    const absl::Status served = ServeIdentity(renewal_->material(), ServedIn(settings_));
    if (!served.ok()) return LogError(absl::StrCat("the new certificate is not in use yet: ", served.message()));
    registry_.set_certificate_end(renewal_->material().info.not_after);
    if (metrics_server_ == nullptr || IsLoopback(settings_.metrics)) return;
    if (const absl::Status shown = metrics_server_->Show(renewal_->material()); !shown.ok()) {
      LogError(absl::StrCat("the metrics endpoint does not use the new certificate yet: ", shown.message()));
    }
  }

  const CoordinatorSettings settings_;
  const Stores stores_;
  SteadyClock clock_{SystemClock()};
  SqliteJournal& journal_ = *stores_.journal;
  FleetStore& store_ = journal_.fleet_store();
  NoteStore& notes_ = journal_.note_store();
  DenyList deny_list_;
  AccessFile access_file_{settings_.access};
  std::optional<Renewal> renewal_ = stores_.material.has_value()
                                        ? std::optional<Renewal>(Renewal(TlsFilesIn(settings_.pki), *stores_.material))
                                        : std::nullopt;

  CoreLoop core_{clock_};
  CoreLoop archive_loop_{clock_};
  CoreLoop calendar_loop_{clock_};
  CoreLoop notice_loop_{clock_};
  CoreLoop page_loop_{clock_};
  Registry registry_{stores_.uuid, stores_.epoch, settings_.host,
                     stores_.material.has_value() ? stores_.material->info.not_after : absl::InfiniteFuture()};
  const Desk desk_{core_, registry_, clock_};
  EventLog events_{core_, journal_, clock_};
  AgentDesk agents_{desk_, events_, stores_.uuid};
  ClusterClaims claims_{journal_, clock_};
  OperationDesk operations_{desk_, agents_, journal_, journal_.history_store(), claims_, MakeProbe};
  AlertWatch alerts_{core_, calendar_loop_, clock_, QueryPrometheus};
  VisitNotices visits_;
  ArchiveDesk archives_{archive_loop_, clock_, *stores_.contents, *stores_.archives,
                        [this](const std::string& text) { core_.Post([this, text] { events_.Add("", "", text); }); }};
  const ReleaseNames versions_{[this](const std::string& sha256) -> std::optional<v1::ArchiveEntry> {
    const std::shared_ptr<const ArchiveDesk::Snapshot> store = archives_.snapshot();
    for (const v1::ArchiveEntry& entry : store->index.entries()) {
      if (entry.sha256() == sha256 && entry.purpose() != v1::UPLOAD_PURPOSE_DRY_RUN) return entry;
    }
    return std::nullopt;
  }};
  // This has the digests that each cluster needs.
  std::map<std::string, std::set<std::string>> needed_releases_;
  RolloutDesk rollouts_{desk_,
                        agents_,
                        operations_,
                        archives_,
                        claims_,
                        {.may_start = [this](const v1::DrillSpec& spec) { return judge_.MayStart(spec); },
                         .judge_targets = [this](const v1::DrillSpec& spec) { return judge_.JudgeTargets(spec); },
                         .judge_rollback = [this](const v1::DrillSpec& spec) { return judge_.JudgeRollback(spec); },
                         .deploys_only_elsewhere = std::bind_front(&AccessJudge::DeploysOnlyElsewhere, &judge_)},
                        versions_};
  FreshLook look_{desk_, agents_};
  ChangeDesk changes_{desk_, agents_, look_, journal_, claims_, MakeProbe};
  ApplyDesk applies_{desk_, changes_, agents_, look_, journal_, store_, notes_};
  FleetDesk fleet_{desk_, agents_, look_, claims_, store_, stores_.uuid, [this] { return standbys_.Describe(); }};
  DocumentDesk documents_{desk_, agents_};
  RouteDesk routes_{desk_, changes_, look_};
  RecoverDesk recover_{desk_, agents_, changes_, claims_, events_};
  Suspicions suspicions_{registry_, agents_, events_};
  StrayDesk strays_{
      registry_,
      clock_,
      agents_,
      journal_,
      {.post = [this](absl::Duration delay, std::function<void()> call) { core_.PostAfter(delay, std::move(call)); },
       .holder = std::bind_front(&ClusterClaims::HolderOf, &claims_),
       .add_event = std::bind_front(&EventLog::Add, &events_)}};
  ReadmissionController readmission_{
      registry_,
      clock_,
      agents_,
      journal_,
      notes_,
      {.post = [this](absl::Duration delay, std::function<void()> call) { core_.PostAfter(delay, std::move(call)); },
       .holder = std::bind_front(&ClusterClaims::HolderOf, &claims_),
       .add_event = std::bind_front(&EventLog::Add, &events_),
       .work_on_release = std::bind_front(&Parts::WorkOnRelease, this),
       .on_return = [this](const std::string& cluster, const std::string& node,
                           const v1::MaintenanceFact& task) { notices_.Tell(NoticeOfReturn(cluster, node, task)); }}};
  CheckDesk checks_{desk_, agents_, {.traffic = LookAtTraffic, .judge = EvaluateChecks, .overall = OverallOf}};
  OwnDirectories directories_{registry_, checks_, clock_};
  DryRunDesk dry_runs_{desk_, agents_, claims_};
  BackupDesk backups_{core_,  journal_.database(),      notes_, absl::StrCat(settings_.state, "/journal.backup"),
                      clock_, PathSettingsOf(settings_)};
  HistorySweep sweep_{journal_.history_store(), settings_.retention, clock_};
  const std::function<std::string(const std::string&)> holder_ = std::bind_front(&ClusterClaims::HolderOf, &claims_);
  // Makes an event that is about no cluster.
  const std::function<void(const std::string&)> note_ = std::bind_front(&EventLog::Add, &events_, "", "");
  NoticeDesk notices_{
      desk_,
      notice_loop_,
      notes_,
      stores_.fleet,
      stores_.uuid,
      {.send =
           [this](const v1::Notice& notice) { return SendNotice(settings_.notify, notice, kLongestNotice, ending_); },
       .holder = holder_,
       .read_warnings = [this] { return AskForNotifyWarnings(settings_.notify, kLongestNotice, ending_); }}};
  ScheduleDesk schedules_{
      desk_,
      calendar_loop_,
      notes_,
      settings_.drills_at_once,
      {.calendar = AskCalendar,
       .start = [this](const v1::DrillSpec& spec, std::string* id) { return operations_.Start(spec, id); },
       .holder = holder_,
       .note = [this](const std::string& cluster, const std::string& text) { events_.Add(cluster, "", text); },
       .tell =
           [this](const std::string& cluster, const v1::ScheduleOpening& opening) {
             const std::optional<v1::Notice> notice = NoticeOf(cluster, opening);
             if (notice.has_value()) events_.Add(cluster, "", notice->text());
             notices_.Tell(notice);
           }}};
  WaveDesk waves_{
      desk_,
      notes_,
      {.resolve = std::bind_front(&RolloutDesk::Resolve, &rollouts_),
       .hold = [this](const std::string& holder,
                      std::vector<std::string> contents) { archives_.Hold(holder, "", std::move(contents)); },
       .let_go = [this](const std::string& holder) { archives_.Release(holder); },
       .start = [this](const v1::DrillSpec& spec, std::string id) { return operations_.Start(spec, &id); },
       .roll_back =
           [this](const v1::RollbackRolloutRequest& request, const std::string& who, std::string id) {
             v1::RollbackRolloutResponse response;
             response.set_operation_id(std::move(id));
             return rollouts_.Rollback(request, who, &response);
           },
       .pause = std::bind_front(&OperationDesk::SetPause, &operations_),
       .abort = [this](const std::string& id, const std::string& by) { return claims_.Abort("", id, by); },
       .find = [this](const std::string& id) -> absl::StatusOr<v1::OperationReport> {
         v1::OperationReport report;
         if (const absl::Status found = operations_.Get("", id, &report); !found.ok()) return found;
         return report;
       },
       .holder = holder_,
       .note = note_,
       .tell = [this](const v1::FleetOperation& operation) { notices_.Tell(NoticeOf(operation)); },
       .judge_targets = [this](const v1::DrillSpec& spec) { return judge_.JudgeTargets(spec); }}};
  YearDesk years_{desk_, journal_.history_store(), notes_, stores_.fleet,
                  std::bind_front(&OperationDesk::Get, &operations_, "")};
  StandbyDesk standbys_{core_,
                        calendar_loop_,
                        notes_,
                        clock_,
                        {.host = settings_.host,
                         .version = kVersion,
                         .has_standby = settings_.is_run_by_pacemaker,
                         .drilled = settings_.takeover_drill,
                         .known = stores_.hosts.known},
                        {.note = note_,
                         .notify = [this](const std::string& problem) { notices_.Tell(NoticeOfTrouble(problem)); },
                         .busy = [this] { return claims_.Held(); },
                         .calendar = AskCalendar}};
  CallerGate gate_{&deny_list_, settings_.insecure};
  AccessDesk access_{core_, deny_list_, access_file_, notes_, gate_, note_};
  AccessJudge judge_{
      access_file_,
      registry_,
      clock_,
      {.operation = [this](const std::string& id,
                           v1::OperationReport* report) { return operations_.Get("", id, report).ok(); },
       .fleet = [this](const std::string& id, v1::FleetOperation* fleet) { return waves_.Get(id, fleet).ok(); },
       .holder = holder_,
       .note =
           [this](const std::string& cluster, const std::string& text) {
             core_.Post([this, cluster, text] { events_.Add(cluster, "", text); });
           }}};
  MetricsPage metrics_{desk_, deny_list_, notes_, stores_.fleet, [this] { return standbys_.Describe(); }};

  PageDesk pages_{
      core_,
      page_loop_,
      deny_list_,
      journal_,
      notes_,
      clock_,
      // The pages of all users share one status, from which `strip` removes what each may not see.
      {.status = std::bind_front(&FleetDesk::GetStatus, &fleet_, [](const std::string& /*cluster*/) { return true; }),
       .operations = std::bind_front(&OperationDesk::List, &operations_),
       .operation = std::bind_front(&OperationDesk::GetWithSeconds, &operations_, ""),
       .schedules = std::bind_front(&ScheduleDesk::List, &schedules_),
       .busy = [this] { return claims_.Held(); },
       .narrows = [this](const std::string& who) { return judge_.Narrows(who); },
       .strip = [this](const std::string& who, google::protobuf::Message* seen) { return judge_.Strip(who, seen); },
       .coordinator = [this] { return CoordinatorHostsText(standbys_.Describe()); }}};

  const std::vector<std::unique_ptr<grpc::Service>> services_ = MakeDeskServices(
      core_, gate_, {registry_,    store_,    claims_, access_,      judge_,
                     applies_,     changes_,  checks_, directories_, documents_,
                     dry_runs_,    events_,   fleet_,  notices_,     operations_,
                     pages_,       rollouts_, routes_, schedules_,   standbys_,
                     readmission_, waves_,    years_,  ListOfChecks, std::bind_front(&Parts::DescribePage, this)});
  AgentService agent_service_{core_, gate_, agents_};
  ArchiveService archive_service_{gate_, archives_, std::bind_front(&AccessJudge::MayRemove, &judge_)};
  FetchService fetch_service_{gate_, archives_};
  BackupService backup_service_{core_, gate_, backups_};

  std::vector<std::string> host_problems_;  // Only the core thread uses these.
  std::atomic<bool> ending_ = false;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<PortListener> listener_;
  std::optional<PortMonitor> port_monitor_;
  std::unique_ptr<HttpServer> metrics_server_;
  std::unique_ptr<PagePort> page_port_;
  std::vector<std::pair<CoreLoop*, std::thread>> threads_;
};

}  // namespace

std::map<std::string, std::string> PathSettingsOf(const CoordinatorSettings& settings) {
  std::map<std::string, std::string> paths = {
      {kAccessSetting, settings.access},
      {kDenyListSetting, settings.deny_list},
      {kPkiSetting, settings.insecure ? "" : settings.pki},
      {kPageCertificateSetting, settings.page.certificate},
      {kPageKeySetting, settings.page.key},
  };
  if (OpenRegularFile(settings.config).ok()) paths[kConfigSetting] = settings.config;
  std::erase_if(paths, [](const auto& setting) { return setting.second.empty(); });
  // systemd starts the coordinator in the root directory.
  for (auto& [name, path] : paths) path = (std::filesystem::path("/") / path / "").lexically_normal().parent_path();
  return paths;
}

absl::StatusOr<std::unique_ptr<Coordinator>> Coordinator::Start(const CoordinatorSettings& settings) {
  Stores stores;
  if (const absl::Status opened = stores.Open(settings); !opened.ok()) return opened;
  auto parts = std::make_unique<Parts>(settings, std::move(stores));
  if (const absl::Status started = parts->Start(); !started.ok()) return started;
  return std::unique_ptr<Coordinator>(std::move(parts));
}

}  // namespace jettyfleet
