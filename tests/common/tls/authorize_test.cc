#include "common/tls/caller.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "tests/testing/rpc/every_rpc.h"

namespace jettyfleet {
namespace {

const Role kEveryRole[] = {Role::kNone, Role::kCoordinator, Role::kAgent, Role::kLb, Role::kOperator, Role::kViewer};

// Said again here on purpose: a change of either table has to be meant.
const std::map<std::string, std::set<Role>> kExpected = {
    {"Session", {Role::kAgent, Role::kLb}},
    {"GetStatus", {Role::kOperator, Role::kViewer}},
    {"TestAccess", {Role::kOperator, Role::kViewer}},
    {"Discover", {Role::kOperator, Role::kViewer}},
    {"Verify", {Role::kOperator, Role::kViewer}},
    {"ListOperations", {Role::kOperator, Role::kViewer}},
    {"GetOperation", {Role::kOperator, Role::kViewer}},
    {"WatchOperation", {Role::kOperator, Role::kViewer}},
    {"ListEvents", {Role::kOperator, Role::kViewer}},
    {"ListEvidence", {Role::kOperator, Role::kViewer}},
    {"ReadEvidence", {Role::kOperator}},
    {"ReadYear", {Role::kOperator, Role::kViewer}},
    {"GetCoordinatorHosts", {Role::kOperator, Role::kViewer}},
    {"StartTakeover", {Role::kOperator}},
    {"ReportStandby", {Role::kCoordinator}},
    {"ReadConfiguration", {Role::kOperator}},
    {"Plan", {Role::kOperator, Role::kViewer}},
    {"Describe", {Role::kOperator, Role::kViewer}},
    {"Apply", {Role::kOperator}},
    {"StartDrill", {Role::kOperator}},
    {"DryRunDrill", {Role::kOperator, Role::kViewer}},
    {"PlanRollout", {Role::kOperator, Role::kViewer}},
    {"StartRollout", {Role::kOperator}},
    {"RollbackRollout", {Role::kOperator}},
    {"PauseOperation", {Role::kOperator}},
    {"ReturnNode", {Role::kOperator}},
    {"TakeBalancerOut", {Role::kOperator}},
    {"ResumeOperation", {Role::kOperator}},
    {"AbortOperation", {Role::kOperator}},
    {"Restore", {Role::kOperator}},
    {"ShowRoute", {Role::kOperator, Role::kViewer}},
    {"ApplyRoute", {Role::kOperator}},
    {"DrainNode", {Role::kOperator}},
    {"RestoreNode", {Role::kOperator}},
    {"ShiftTraffic", {Role::kOperator}},
    {"Check", {Role::kOperator, Role::kViewer}},
    {"ListChecks", {Role::kOperator, Role::kViewer}},
    {"PreparePush", {Role::kOperator}},
    {"PushArchive", {Role::kOperator}},
    {"ListArchives", {Role::kOperator, Role::kViewer}},
    {"RemoveArchive", {Role::kOperator}},
    {"FetchArchive", {Role::kAgent}},
    {"Backup", {Role::kOperator}},
    {"ReportBackup", {Role::kOperator}},
    {"ListSchedules", {Role::kOperator, Role::kViewer}},
    {"ListOpenings", {Role::kOperator, Role::kViewer}},
    {"PauseSchedules", {Role::kOperator}},
    {"ResumeSchedules", {Role::kOperator}},
    {"RunSchedule", {Role::kOperator}},
    {"TestNotices", {Role::kOperator}},
    {"PlanFleet", {Role::kOperator, Role::kViewer}},
    {"ListFleet", {Role::kOperator, Role::kViewer}},
    {"GetFleet", {Role::kOperator, Role::kViewer}},
    {"StartFleet", {Role::kOperator}},
    {"PauseFleet", {Role::kOperator}},
    {"ResumeFleet", {Role::kOperator}},
    {"AbortFleet", {Role::kOperator}},
    {"RollBackFleet", {Role::kOperator}},
    {"OpenPage", {Role::kOperator, Role::kViewer}},
    {"DenyCertificates", {Role::kCoordinator}},
};

std::set<std::string> EveryMethod() {
  std::set<std::string> methods;
  for (const auto* const method : EveryRpc()) {
    EXPECT_TRUE(methods.insert(method->name()).second) << "two RPCs of one name";
  }
  return methods;
}

TEST(AuthorizeTest, EveryRoleAgainstEveryRpc) {
  const std::set<std::string> methods = EveryMethod();
  ASSERT_EQ(methods.size(), kExpected.size());
  for (const std::string& method : methods) {
    const auto expected = kExpected.find(method);
    ASSERT_NE(expected, kExpected.end()) << method << " is not in the table";
    for (const Role role : kEveryRole) {
      SCOPED_TRACE(method + " by " + std::string(RoleName(role)));
      const absl::Status status = Authorize(Identity{"lab", role, "", "x"}, method);
      if (expected->second.count(role) > 0) {
        EXPECT_TRUE(status.ok()) << status;
      } else {
        EXPECT_EQ(status.code(), absl::StatusCode::kPermissionDenied);
      }
    }
  }
}

TEST(AuthorizeTest, AnUnknownMethodIsForNobody) {
  for (const Role role : kEveryRole) {
    for (const char* method : {"", "getstatus", "Getstatus", "Shutdown", "/jettyfleet.v1.FleetService/GetStatus"}) {
      EXPECT_EQ(Authorize(Identity{"lab", role, "", "x"}, method).code(), absl::StatusCode::kPermissionDenied);
    }
  }
}

TEST(AuthorizeTest, SaysWhatToDo) {
  EXPECT_EQ(Authorize(Identity{"lab", Role::kViewer, "", "bob"}, "StartDrill").message(),
            "viewer bob may not call StartDrill; use an operator's certificate");
}

}  // namespace
}  // namespace jettyfleet
