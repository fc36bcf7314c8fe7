#include "agent/archive/configuration_part.h"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "agent/act/outcome.h"
#include "agent/configuration/allowed_files.h"
#include "agent/configuration/deployed_configuration.h"
#include "agent/configuration/preview.h"
#include "agent/guarded/credentials.h"
#include "common/configuration/configuration_set.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxChangedLines = 400;

class ConfigurationPart final : public ReleasePart {
 public:
  ConfigurationPart(DeployedConfiguration deployed, KeptDirectory kept, std::string sha256,
                    absl::StatusOr<UnitState> unit, StagerPlaces places)
      : deployed_(std::move(deployed)),
        kept_(std::move(kept)),
        sha256_(std::move(sha256)),
        unit_(std::move(unit)),
        places_(std::move(places)) {}

  KeptDirectory* kept() override { return &kept_; }
  absl::Status Lock() override { return kept_.Lock(); }

  absl::StatusOr<std::string> HashInPlace() override {
    return deployed_.HashInPlace(deployed_.store().Read(sha256_).value_or(v1::ConfigurationSet()));
  }

  absl::StatusOr<Availability> Verify(const v1::StageArchive& act) override {
    if (act.size() > kLargestConfigurationBytes) return absl::InvalidArgumentError("the configuration is too large");
    const absl::Status read = deployed_.store().Read(sha256_).status();
    if (!read.ok() && !absl::IsNotFound(read)) return read;
    return read.ok() ? Availability::kReady : Availability::kMissing;
  }

  absl::Status Install(PartFile& archive) override { return deployed_.store().Publish(archive, sha256_); }

  v1::ActionResult FinishStaging(const v1::StageArchive& act) override {
    if (!unit_.ok()) return Failed(unit_.status());
    const absl::StatusOr<Plan> plan = ReadAllowed();
    if (!plan.ok()) return Refused(plan.status());
    // The trial takes long, so it runs without the lock.
    if (absl::Status tried = Try(act, *plan); !tried.ok()) return Refused(tried);
    if (absl::Status locked = Lock(); !locked.ok()) return Failed(locked);
    const absl::StatusOr<bool> is_there = deployed_.Has(*plan);
    if (!is_there.ok()) return Failed(is_there.status());
    // The first version is often what was there already, and then nothing has to be replaced.
    if (*is_there && !act.only_compare()) {
      if (absl::Status adopted = WithRemarks(deployed_.Adopt(sha256_)); !adopted.ok()) return Failed(adopted);
    }
    const absl::StatusOr<std::string> in_place = deployed_.HashInPlace(plan->files);
    if (!in_place.ok()) return Failed(in_place.status());
    in_place_ = *in_place;
    const absl::StatusOr<std::vector<std::string>> changes = deployed_.Changes(*plan, kMaxChangedLines);
    if (!changes.ok()) return Failed(changes.status());
    v1::ActionResult done = Done();
    done.mutable_archive()->set_in_place_sha256(*in_place);
    for (const std::string& line : *changes) done.mutable_archive()->add_changes(line);
    return done;
  }

  absl::StatusOr<std::vector<std::string>> OtherReleases() override {
    const absl::StatusOr<v1::ConfigurationLedger> ledger = deployed_.store().Ledger();
    if (!ledger.ok()) return ledger.status();
    std::vector<std::string> others = deployed_.store().List();
    std::erase_if(others, [&](const std::string& sha256) {
      return sha256 == sha256_ || sha256 == ledger->sha256() || sha256 == in_place_;
    });
    return others;
  }

  absl::Status Remove(const std::string& sha256) override { return WithRemarks(deployed_.RemoveVersion(sha256)); }

  absl::Status CheckAllowed() override { return ReadAllowed().status(); }

  absl::Status Prepare(const std::string& /*in_place*/) override { return WithRemarks(deployed_.Prepare(sha256_)); }
  void Abandon() override { deployed_.Abandon(sha256_); }
  absl::Status Put(const std::string& /*in_place*/) override { return WithRemarks(deployed_.Put(sha256_)); }
  bool IsAtomic() override { return false; }

 private:
  using Plan = DeployedConfiguration::Plan;

  absl::Status WithRemarks(absl::Status status) {
    for (std::string& remark : deployed_.TakeRemarks()) remarks_.push_back(std::move(remark));
    return status;
  }

  // Returns what the configuration would do, if this node's settings allow it.
  absl::StatusOr<Plan> ReadAllowed() {
    if (!unit_.ok()) return unit_.status();
    absl::StatusOr<Plan> plan = deployed_.PlanFor(sha256_);
    if (!plan.ok()) return plan;
    // The site's own files that come back need no permission.
    v1::ConfigurationSet version = plan->files;
    const int pushed_count = plan->pushed.files_size();
    version.mutable_files()->DeleteSubrange(pushed_count, version.files_size() - pushed_count);
    const absl::Status allowed =
        jettyfleet::CheckAllowed(*unit_, deployed_.store().target(), version, places_.configuration_below);
    if (!allowed.ok()) return allowed;
    return plan;
  }

  // Finds out whether Jetty would start with it. What was on this node before needs no trial.
  absl::Status Try(const v1::StageArchive& act, const Plan& plan) const {
    if (plan.pushed.verbatim()) return absl::OkStatus();
    if (act.comes_with_tree()) return CheckXmlFiles(plan.files);
    return TryConfiguration(*unit_, act.target(), plan.files, plan.removed,
                            {absl::StrCat(places_.state_dir, "/configuration/preview"), places_.program});
  }

  DeployedConfiguration deployed_;
  KeptDirectory kept_;
  const std::string sha256_;
  // An interrupted switch can be completed without it.
  const absl::StatusOr<UnitState> unit_;
  const StagerPlaces places_;
  // If somebody has edited the files, FinishStaging keeps them under this digest.
  std::string in_place_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ReleasePart>> OpenConfigurationPart(const PartRequest& request,
                                                                   const StagerPlaces& places) {
  absl::StatusOr<ConfigurationStore> store = ConfigurationStore::Open(places.state_dir, request.target);
  if (!store.ok()) return store.status();
  absl::StatusOr<KeptDirectory> kept = KeptDirectory::OpenAt(request.target, store->folder());
  if (!kept.ok()) return kept.status();
  absl::StatusOr<UnitState> unit = places.read_unit(request.place.unit());
  const absl::StatusOr<Credentials> user = unit.ok() ? CredentialsOf(unit->user, unit->group) : unit.status();
  DeployedConfiguration deployed(*std::move(store), {request.place.node(), request.place.address()},
                                 user.ok() ? user->group : 0);
  return std::make_unique<ConfigurationPart>(std::move(deployed), *std::move(kept), request.sha256, std::move(unit),
                                             places);
}

}  // namespace jettyfleet
