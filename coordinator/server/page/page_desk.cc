#include "coordinator/server/page/page_desk.h"

#include <google/protobuf/struct.pb.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/json.h"
#include "common/log.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/random.h"
#include "common/render/operation_views.h"
#include "common/sha256.h"
#include "coordinator/page/address.h"

namespace jettyfleet {
namespace {

constexpr char kNotes[] = "page-sessions/";
constexpr std::size_t kSecretDigits = 64;
constexpr std::size_t kMostInvited = 1000;

// What is looked up is no secret, so that neither the store nor the time of a comparison gives one away.
std::string DigestOf(const std::string& secret) { return Sha256Hex(secret); }

constexpr char kHtml[] = "text/html; charset=utf-8";
constexpr char kCookie[] = "jettyfleet";
constexpr absl::Duration kTick = absl::Seconds(1);
constexpr std::size_t kMostListeners = 900;
// Clusters that are named when they have changed; with more of them everything has.
constexpr std::size_t kMostNamed = 50;
// Of the journal, so many are shown at most, of so many that are read: the core waits for that.
constexpr std::size_t kShownRecords = 200;
constexpr uint64_t kReadRecords = 3000;
constexpr uint64_t kReadOfCluster = 30'000;
// The start page counts the nodes of at most this many rollouts, because the core thread builds their reports.
constexpr std::size_t kMaxRolloutReports = 50;

// What browsers are told not to do with a page of ours. No Strict-Transport-Security: it would hold for every port of
// the host.
HttpAnswer Strict(HttpAnswer answer) {
  answer.headers.insert(answer.headers.end(), {{"Content-Security-Policy",
                                                "default-src 'none'; script-src 'self'; style-src 'self'; connect-src "
                                                "'self'; img-src data:; form-action 'self'; "
                                                "base-uri 'none'; frame-ancestors 'none'"},
                                               {"X-Content-Type-Options", "nosniff"},
                                               {"Referrer-Policy", "same-origin"},
                                               {"Cross-Origin-Opener-Policy", "same-origin"},
                                               {"Cross-Origin-Resource-Policy", "same-origin"},
                                               {"Cache-Control", "no-store"}});
  return answer;
}

HttpAnswer Event(const std::string& json) {
  HttpAnswer event;
  event.body = absl::StrCat("data: ", json, "\n\n");
  event.goes_on = true;
  return event;
}

HttpAnswer GoTo(const std::string& address, const std::string& cookie) {
  return Strict({303, kHtml, "", {{"Location", address}, {"Set-Cookie", cookie}}});
}

// "["a","b"]".
std::string NamesJson(const std::set<std::string>& names) {
  google::protobuf::ListValue list;
  if (names.size() > kMostNamed) {
    list.add_values()->set_string_value("*");
  } else {
    for (const std::string& name : names) list.add_values()->set_string_value(name);
  }
  return std::string(absl::StripSuffix(ToJsonLine(list), "\n"));
}

}  // namespace

absl::Status PageSessions::Open() {
  const auto stored = notes_.All(kNotes);
  if (!stored.ok()) return stored.status();
  for (const auto& [digest, holder] : *stored) {
    if (!sessions_[digest].ParseFromString(holder)) sessions_.erase(digest);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> PageSessions::Invite(const v1::PageHolder& holder, absl::Time now) {
  Forget(now);
  if (invited_.size() >= kMostInvited) {
    return absl::ResourceExhaustedError(
        "too many sign-in addresses were created in the last minute; try again in a minute");
  }
  const std::string word = RandomHex(kSecretDigits);
  invited_[DigestOf(word)] = {holder, now + kInvitation};
  return word;
}

absl::StatusOr<std::string> PageSessions::SignIn(const std::string& word, absl::Time now) {
  Forget(now);
  const auto invited = invited_.find(DigestOf(word));
  if (invited == invited_.end()) {
    return absl::NotFoundError(
        "This address has already been used, or is older than a minute. Run `jettyfleet ui` for a new one.");
  }
  v1::PageHolder holder = std::move(invited->second.first);
  invited_.erase(invited);
  *holder.mutable_ends_at() = ToProto(std::min(FromProto(holder.ends_at()), now + kLongestSession));
  std::string secret = RandomHex(kSecretDigits);
  const std::string digest = DigestOf(secret);
  if (const absl::Status stored = notes_.Put(absl::StrCat(kNotes, digest), holder.SerializeAsString()); !stored.ok()) {
    LogWarning(absl::StrCat("a web session could not be saved and will be lost when the coordinator stops: ",
                            stored.message()));
  }
  sessions_[digest] = std::move(holder);
  return secret;
}

const v1::PageHolder* PageSessions::Find(const std::string& secret, absl::Time now) const {
  const auto found = secret.empty() ? sessions_.end() : sessions_.find(DigestOf(secret));
  return found == sessions_.end() || FromProto(found->second.ends_at()) <= now ? nullptr : &found->second;
}

void PageSessions::End(const std::string& secret) {
  const std::string digest = DigestOf(secret);
  if (sessions_.erase(digest) == 0) return;
  if (const absl::Status removed = notes_.Remove(absl::StrCat(kNotes, digest)); !removed.ok()) {
    LogWarning(absl::StrCat("a closed web interface session could not be deleted: ", removed.message()));
  }
}

void PageSessions::Forget(absl::Time now) {
  std::erase_if(invited_, [now](const auto& invited) { return invited.second.second <= now; });
  NoteStore::Changes gone;
  for (const auto& [digest, holder] : sessions_) {
    if (FromProto(holder.ends_at()) <= now) gone[absl::StrCat(kNotes, digest)] = std::nullopt;
  }
  if (gone.empty()) return;
  std::erase_if(sessions_, [now](const auto& session) { return FromProto(session.second.ends_at()) <= now; });
  if (const absl::Status removed = notes_.Change(gone); !removed.ok()) {
    LogWarning(absl::StrCat("expired sessions of the web interface could not be deleted: ", removed.message()));
  }
}

void PageDesk::Answer(const HttpRequest& request, HttpServer::Answered answered) {
  const PageFile file = FindPageFile(request.target.substr(0, request.target.find('?')));
  if (!file.type.empty()) return answered(Strict({200, file.type, file.content}));
  core_.Post([this, request, answered = std::move(answered)] { Serve(request, answered); });
}

void PageDesk::Serve(const HttpRequest& request, const Answered& answered) {
  const PageAddress address = ParsePageAddress(request.target);
  if (address.folder == "sign-in") return SignIn(address.Query("word"), answered);
  const std::string session = CookieIn(request.cookie, kCookie);
  const v1::PageHolder* const holder = HolderOf(session);
  if (holder == nullptr) {
    return ShowNotice("", "Sign in",
                      "You are not signed in. Run `jettyfleet ui` on a host with the jettyfleet client to get a "
                      "sign-in address. The address works once and expires after one minute.",
                      answered, 401);
  }
  const std::string who = holder->who();
  if (address.folder == "sign-out") {
    sessions_.End(session);
    return answered(GoTo("/", absl::StrCat(kCookie, "=; Max-Age=0; Path=/")));
  }
  if (address.folder == "live") return Listen(request, session, answered);
  if (address.folder.empty()) return ShowFleet(who, address, answered);
  if (address.folder == "cluster") return ShowCluster(who, address.name, /*is_home_page=*/false, answered);
  if (address.folder == "operations") return ShowOperations(who, address, answered);
  if (address.folder == "operation") return ShowOperation(who, address.name, answered);
  if (address.folder == "report") return SendReport(who, address.name, answered);
  if (address.folder == "schedules") return ShowSchedules(who, answered);
  if (address.folder == "journal") return ShowJournal(who, address, answered);
  Refuse(who, absl::NotFoundError("This page does not exist."), answered);
}

const v1::PageHolder* PageDesk::HolderOf(const std::string& session) {
  const v1::PageHolder* const holder = sessions_.Find(session, clock_.WallNow());
  if (holder == nullptr || holder->serial().empty() || deny_list_.Check(holder->serial()).ok()) return holder;
  return nullptr;
}

void PageDesk::SignIn(const std::string& word, const Answered& answered) {
  const absl::StatusOr<std::string> secret = sessions_.SignIn(word, clock_.WallNow());
  if (!secret.ok()) return ShowNotice("", "Sign in", std::string(secret.status().message()), answered, 403);
  const absl::Duration left = FromProto(sessions_.Find(*secret, clock_.WallNow())->ends_at()) - clock_.WallNow();
  answered(GoTo("/", absl::StrCat(kCookie, "=", *secret, "; Max-Age=", absl::ToInt64Seconds(left),
                                  "; Path=/; HttpOnly; SameSite=Lax", secure_ ? "; Secure" : "")));
}

void PageDesk::Listen(const HttpRequest& request, const std::string& session, const Answered& answered) {
  if (listeners_.size() >= kMostListeners) {
    return answered(Strict({503, "text/plain; charset=utf-8", "too many browser tabs are connected\n"}));
  }
  HttpAnswer begin = Event("{\"clusters\":[\"*\"]}");
  begin.type = "text/event-stream";
  begin.body.insert(0, "retry: 1000\n");
  answered(Strict(std::move(begin)));
  listeners_.push_back({session, answered, request.gone});
}

void PageDesk::OnChanged(const std::string& cluster) {
  if (!listeners_.empty()) changed_.insert(cluster);
}

void PageDesk::Tick() {
  core_.PostAfter(kTick, [this] { Tick(); });
  std::erase_if(listeners_, [this](const Listener& listener) {
    if (*listener.gone) return true;
    if (HolderOf(listener.session) != nullptr) return false;
    HttpAnswer last = Event("{\"out\":true}");
    last.goes_on = false;
    listener.tell(std::move(last));
    return true;
  });
  if (listeners_.empty()) return changed_.clear();
  for (const std::string& cluster : sources_.busy()) changed_.insert(cluster);
  const HttpAnswer news = Event(absl::StrCat("{\"clusters\":", NamesJson(changed_), "}"));
  changed_.clear();
  const HttpAnswer of_some = Event("{\"clusters\":[\"*\"]}");
  for (const Listener& listener : listeners_) {
    const v1::PageHolder* const holder = HolderOf(listener.session);
    listener.tell(holder != nullptr && sources_.narrows(holder->who()) ? of_some : news);
  }
}

void PageDesk::Show(const std::string& who, Make make, const Answered& answered, unsigned status) {
  aside_.Post([who, make = std::move(make), answered, status, now = clock_.WallNow()] {
    answered(Strict({status, kHtml, Document(make(), who, now)}));
  });
}

void PageDesk::ShowNotice(const std::string& who, const std::string& title, const std::string& text,
                          const Answered& answered, unsigned status) {
  Show(who, std::bind_front(NoticePage, title, text), answered, status);
}

void PageDesk::Refuse(const std::string& who, const absl::Status& status, const Answered& answered) {
  const bool unknown = absl::IsNotFound(status);
  ShowNotice(who, unknown ? "Not found" : "This page cannot be shown", std::string(status.message()), answered,
             unknown ? 404 : 500);
}

void PageDesk::Hide(const std::string& who, const Answered& answered) {
  ShowNotice(who, "Access denied",
             "You do not have permission to view this cluster. `jettyfleet access test` shows what you may do.",
             answered, 403);
}

std::shared_ptr<const v1::GetStatusResponse> PageDesk::Fleet() {
  if (fleet_ != nullptr && clock_.MonotonicNow() - fleet_at_ < kTick) return fleet_;
  v1::GetStatusRequest request;
  request.set_in_pages(true);
  request.set_summary(true);
  auto all = std::make_shared<v1::GetStatusResponse>();
  do {
    v1::GetStatusResponse page;
    if (!sources_.status(request, &page).ok()) break;
    request.set_after(page.next());
    all->MergeFrom(page);
  } while (!request.after().empty());
  fleet_at_ = clock_.MonotonicNow();
  rollouts_ = std::make_shared<RunningRollouts>(ReadRunningRollouts(*all));
  fleet_ = std::move(all);
  return fleet_;
}

RunningRollouts PageDesk::ReadRunningRollouts(const v1::GetStatusResponse& fleet) const {
  RunningRollouts rollouts;
  for (const v1::ClusterStatus& cluster : fleet.clusters()) {
    if (rollouts.size() == kMaxRolloutReports) break;
    const std::string& id = cluster.running_operation();
    if (OperationKindOf(id) != "rollout") continue;
    if (v1::OperationReport report; sources_.operation(id, &report).ok()) rollouts[id] = std::move(report);
  }
  return rollouts;
}

void PageDesk::ShowFleet(const std::string& who, const PageAddress& address, const Answered& answered) {
  std::shared_ptr<const v1::GetStatusResponse> fleet = Fleet();
  if (sources_.narrows(who)) {
    auto seen = std::make_shared<v1::GetStatusResponse>(*fleet);
    sources_.strip(who, seen.get());
    fleet = std::move(seen);
  }
  if (fleet->clusters_size() == 1 && address.Query("search").empty()) {
    return ShowCluster(who, fleet->clusters(0).cluster(), /*is_home_page=*/true, answered);
  }
  Show(
      who,
      [fleet = std::move(fleet), search = address.Query("search"), coordinator = sources_.coordinator(),
       rollouts = rollouts_] { return FleetPage(*fleet, search, coordinator, *rollouts); },
      answered);
}

void PageDesk::ShowCluster(const std::string& who, const std::string& name, bool is_home_page,
                           const Answered& answered) {
  if (name.empty()) return Refuse(who, absl::NotFoundError("The address names no cluster."), answered);
  v1::GetStatusRequest request;
  request.set_cluster(name);
  request.set_with_clients(true);
  request.set_with_history(true);
  v1::GetStatusResponse status;
  if (const absl::Status found = sources_.status(request, &status); !found.ok()) return Refuse(who, found, answered);
  if (!sources_.strip(who, &status) || status.clusters().empty()) return Hide(who, answered);
  v1::ListOperationsRequest wanted;
  wanted.set_cluster(name);
  wanted.set_in_pages(true);
  v1::ListOperationsResponse operations;
  const absl::Status read = sources_.operations(wanted, &operations);
  if (!read.ok()) return Refuse(who, read, answered);
  if (is_home_page) {
    return Show(who,
                std::bind_front(OnlyClusterPage, std::move(status), std::move(operations), sources_.coordinator(),
                                clock_.WallNow()),
                answered);
  }
  v1::ClusterStatus& cluster = *status.mutable_clusters(0);
  Show(who, std::bind_front(ClusterPage, std::move(cluster), std::move(operations), clock_.WallNow()), answered);
}

void PageDesk::ShowOperations(const std::string& who, const PageAddress& address, const Answered& answered) {
  v1::ListOperationsRequest request;
  request.set_in_pages(true);
  uint64_t before = 0;
  if (absl::SimpleAtoi(address.Query("before"), &before)) request.set_before(before);
  v1::ListOperationsResponse operations;
  const absl::Status read = sources_.operations(request, &operations);
  if (!read.ok()) return Refuse(who, read, answered);
  sources_.strip(who, &operations);
  Show(who, std::bind_front(OperationsPage, std::move(operations), clock_.WallNow()), answered);
}

v1::ClusterStatus PageDesk::StatusOfCluster(const std::string& who, const std::string& name) const {
  v1::GetStatusRequest request;
  request.set_cluster(name);
  v1::GetStatusResponse status;
  const bool is_known =
      sources_.status(request, &status).ok() && sources_.strip(who, &status) && !status.clusters().empty();
  return is_known ? status.clusters(0) : v1::ClusterStatus();
}

void PageDesk::ShowOperation(const std::string& who, const std::string& id, const Answered& answered) {
  v1::OperationReport report;
  if (const absl::Status found = sources_.operation(id, &report); !found.ok()) return Refuse(who, found, answered);
  if (!sources_.strip(who, &report)) return Hide(who, answered);
  std::vector<v1::JournalRecord> records;
  const absl::Status read = journal_.ReadOperation(id, [&records](const v1::JournalRecord& record) {
    if (record.has_transition_predicted()) records.push_back(record);
    return true;
  });
  if (!read.ok()) return Refuse(who, absl::InternalError(read.message()), answered);
  v1::ClusterStatus cluster = StatusOfCluster(who, report.spec().cluster());
  Show(who, std::bind_front(OperationPage, std::move(report), std::move(cluster), std::move(records), clock_.WallNow()),
       answered);
}

void PageDesk::SendReport(const std::string& who, const std::string& id, const Answered& answered) {
  auto report = std::make_shared<v1::OperationReport>();
  if (const absl::Status found = sources_.operation(id, report.get()); !found.ok()) return Refuse(who, found, answered);
  if (!sources_.strip(who, report.get())) return Hide(who, answered);
  aside_.Post([report, answered, cluster = StatusOfCluster(who, report->spec().cluster()), now = clock_.WallNow()] {
    answered(Strict({200,
                     kHtml,
                     RenderReportHtml(*report, now, cluster),
                     {{"Content-Disposition", absl::StrCat("attachment; filename=\"", report->id(), ".html\"")}}}));
  });
}

void PageDesk::ShowSchedules(const std::string& who, const Answered& answered) {
  v1::ListSchedulesRequest request;
  v1::ListSchedulesResponse schedules;
  do {
    v1::ListSchedulesResponse page;
    sources_.schedules(request, &page);
    request.set_after(page.next());
    schedules.MergeFrom(page);
  } while (!request.after().empty());
  sources_.strip(who, &schedules);
  Show(who, std::bind_front(SchedulesPage, std::move(schedules)), answered);
}

void PageDesk::ShowJournal(const std::string& who, const PageAddress& address, const Answered& answered) {
  uint64_t before = 0;
  if (!absl::SimpleAtoi(address.Query("before"), &before) || before == 0) before = journal_.LastSequence() + 1;
  const uint64_t step = address.name.empty() ? kReadRecords : kReadOfCluster;
  const uint64_t after = before > step ? before - step : 0;
  std::vector<v1::JournalRecord> records;
  const auto take = [&records, before](const v1::JournalRecord& record) {
    if (record.sequence() >= before) return false;
    if (IsNews(record)) records.push_back(record);
    return true;
  };
  const absl::Status read =
      address.name.empty() ? journal_.Read(after, take) : journal_.ReadCluster(address.name, after, take);
  if (!read.ok()) return Refuse(who, absl::InternalError(read.message()), answered);
  std::erase_if(records, [&](v1::JournalRecord& record) { return !sources_.strip(who, &record); });
  uint64_t earlier = after == 0 ? 0 : after + 1;
  if (records.size() > kShownRecords) {
    records.erase(records.begin(), records.end() - kShownRecords);
    earlier = records.front().sequence();
  }
  Show(who, std::bind_front(JournalPage, std::move(records), address.name, earlier), answered);
}

}  // namespace jettyfleet
