// A standby is called ready if it has at least kOldestReaderOfState. These tests fail when something is stored that
// this version could not read. Raise the constant and the release series then, and update the tests.
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "coordinator/journal/journal.h"
#include "coordinator/journal/sqlite_database.h"
#include "coordinator/server/standby/oldest_reader.h"
#include "proto/archive.pb.h"
#include "proto/holds.pb.h"
#include "proto/journal.pb.h"
#include "proto/notice.pb.h"
#include "proto/page.pb.h"
#include "proto/schedule.pb.h"
#include "proto/standby.pb.h"
#include "proto/wave.pb.h"
#include "proto/year.pb.h"

namespace jettyfleet {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

// Adds "MESSAGE.FIELD" for every field that `message` can hold, and "ENUM.VALUE" for the values of its enumerations.
void Collect(const Descriptor& message, std::set<std::string>* names) {
  if (message.file()->package() != "jettyfleet.v1" || !names->insert(message.name()).second) return;
  for (int i = 0; i < message.field_count(); ++i) {
    const FieldDescriptor& field = *message.field(i);
    names->insert(absl::StrCat(message.name(), ".", field.name()));
    if (field.message_type() != nullptr) Collect(*field.message_type(), names);
    for (int value = 0; field.enum_type() != nullptr && value < field.enum_type()->value_count(); ++value) {
      names->insert(absl::StrCat(field.enum_type()->name(), ".", field.enum_type()->value(value)->name()));
    }
  }
}

TEST(StoredFormats, TheOldestReaderOpensTheDatabase) {
  EXPECT_STREQ(kOldestReaderOfState, "0.4");
  EXPECT_EQ(kDatabaseVersion, 2);
  EXPECT_EQ(kJournalSchema, 1);
}

// This file is JSON, and its readers refuse a name that they do not know.
TEST(StoredFormats, TheOldestReaderKnowsEveryNameInTheTableOfArchives) {
  std::set<std::string> names;
  Collect(*v1::ArchiveIndex::descriptor(), &names);
  // ArchiveTable writes these to another file, which its own test shows.
  for (const char* const detail :
       {"ArchiveEntry.purpose", "ArchiveEntry.marked_by", "UploadPurpose.UPLOAD_PURPOSE_UNSPECIFIED",
        "UploadPurpose.UPLOAD_PURPOSE_DEPLOYMENT", "UploadPurpose.UPLOAD_PURPOSE_DRY_RUN"}) {
    names.erase(detail);
  }
  EXPECT_THAT(names, testing::UnorderedElementsAre(
                         "ArchiveIndex", "ArchiveIndex.schema", "ArchiveIndex.entries", "ArchiveEntry",
                         "ArchiveEntry.name", "ArchiveEntry.version", "ArchiveEntry.sha256", "ArchiveEntry.size",
                         "ArchiveEntry.pushed_by", "ArchiveEntry.pushed_at", "ArchiveEntry.why",
                         "ArchiveEntry.configuration", "ArchiveEntry.cannot_go_back", "ArchiveEntry.kind",
                         "ReleaseKind.RELEASE_KIND_UNSPECIFIED", "ReleaseKind.RELEASE_KIND_FILE",
                         "ReleaseKind.RELEASE_KIND_TREE", "ReleaseKind.RELEASE_KIND_CONFIGURATION"));
}

// A reader skips an unknown field of these. That is harmless unless the field protects a site, so each addition needs a
// decision, which is recorded by updating the count.
TEST(StoredFormats, EveryAdditionToTheOtherMessagesWasConsidered) {
  std::set<std::string> names;
  for (const Descriptor* const stored :
       {v1::JournalRecord::descriptor(), v1::TrafficSeconds::descriptor(), v1::ClusterDescription::descriptor(),
        v1::ScheduleMemory::descriptor(), v1::SchedulePause::descriptor(), v1::Notice::descriptor(),
        v1::FleetOperation::descriptor(), v1::CoordinatorHosts::descriptor(), v1::Takeover::descriptor(),
        v1::MaintenanceFact::descriptor(), v1::PageHolder::descriptor(), v1::OperationSummary::descriptor(),
        v1::UnknownPeriod::descriptor(), v1::ClusterHolds::descriptor()}) {
    Collect(*stored, &names);
  }
  EXPECT_EQ(names.size(), 1886);
}

}  // namespace
}  // namespace jettyfleet
