#include "agent/archive/file_part.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "agent/act/outcome.h"
#include "agent/archive/staging_area.h"

namespace jettyfleet {
namespace {

class FilePart final : public ReleasePart {
 public:
  FilePart(std::unique_ptr<StagingArea> area, std::string sha256, WriteCall write)
      : area_(std::move(area)), sha256_(std::move(sha256)), write_(std::move(write)) {}

  KeptDirectory* kept() override { return area_->has_directory() ? &area_->kept() : nullptr; }
  absl::Status Lock() override { return area_->has_directory() ? area_->Lock() : absl::OkStatus(); }
  absl::StatusOr<std::string> HashInPlace() override { return area_->HashInPlace(); }

  absl::StatusOr<Availability> Verify(const v1::StageArchive& act) override {
    if (act.only_compare()) return Availability::kReady;
    const absl::StatusOr<std::string> in_place = area_->HashInPlace();
    if (!in_place.ok()) return in_place.status();
    // This may mean a copy, for which a switch has too little time.
    if (!in_place->empty()) {
      if (absl::Status copied = area_->KeepInPlace(*in_place, write_); !copied.ok()) return copied;
    }
    absl::StatusOr<bool> is_staged = IsStaged();
    if (is_staged.ok() && !*is_staged && IsForKeptRelease(act)) is_staged = area_->Recover(sha256_, write_);
    if (!is_staged.ok()) return is_staged.status();
    return *is_staged ? Availability::kReady : Availability::kMissing;
  }

  absl::Status Install(PartFile& archive) override {
    const absl::Status locked = area_->Lock();
    return locked.ok() ? area_->Publish(archive, sha256_) : locked;
  }

  v1::ActionResult FinishStaging(const v1::StageArchive& act) override {
    if (absl::Status locked = area_->Lock(); !locked.ok()) return Failed(locked);
    if (!act.only_compare()) {
      if (absl::Status ready = area_->MakeReady(sha256_, write_); !ready.ok()) return Failed(ready);
    }
    const absl::StatusOr<std::string> in_place = area_->HashInPlace();
    if (!in_place.ok()) return Failed(in_place.status());
    v1::ActionResult done = Done();
    done.mutable_archive()->set_in_place_sha256(*in_place);
    return done;
  }

  absl::StatusOr<std::vector<std::string>> OtherReleases() override {
    const absl::StatusOr<std::string> in_place = area_->HashInPlace();
    if (!in_place.ok()) return in_place.status();
    std::vector<std::string> others = area_->ListStaged();
    std::erase_if(others, [&](const std::string& sha256) { return sha256 == sha256_ || sha256 == *in_place; });
    return others;
  }

  absl::Status Remove(const std::string& sha256) override { return area_->RemoveStaged(sha256); }

  absl::Status Prepare(const std::string& in_place) override {
    if (!area_->has_directory()) return absl::FailedPreconditionError("this node has not fetched the archive yet");
    const absl::StatusOr<bool> is_staged = IsStaged();
    if (!is_staged.ok()) return is_staged.status();
    if (!*is_staged) {
      return absl::FailedPreconditionError(absl::StrCat(sha256_, " has not been fetched to this node, or was damaged"));
    }
    if (!in_place.empty()) {
      if (absl::Status copied = area_->KeepInPlace(in_place, write_); !copied.ok()) return copied;
    }
    if (absl::Status ready = area_->MakeReady(sha256_, write_); !ready.ok()) return ready;
    return area_->PrepareSwitch(sha256_);
  }

  void Abandon() override { area_->AbandonSwitch(); }

  std::vector<std::string> NamesForJetty() const override {
    const std::string name = area_->NameForJetty();
    return name.empty() ? std::vector<std::string>() : std::vector{name};
  }

  absl::Status Put(const std::string& in_place) override { return area_->DoSwitch(sha256_, in_place); }

 private:
  // Damaged content is removed.
  absl::StatusOr<bool> IsStaged() {
    const absl::StatusOr<std::string> found = area_->HashStaged(sha256_);
    if (absl::IsNotFound(found.status())) return false;
    if (!found.ok()) return found.status();
    if (*found == sha256_) return true;
    if (absl::Status removed = area_->RemoveStaged(sha256_); !removed.ok()) return removed;
    return false;
  }

  const std::unique_ptr<StagingArea> area_;
  const std::string sha256_;
  const WriteCall write_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ReleasePart>> OpenFilePart(const PartRequest& request, const StagerPlaces& places,
                                                          const WriteCall& write, bool create) {
  absl::StatusOr<std::unique_ptr<StagingArea>> area = StagingArea::Open(request.target, places.releases, create);
  if (!area.ok()) return area.status();
  return std::make_unique<FilePart>(*std::move(area), request.sha256, write);
}

}  // namespace jettyfleet
