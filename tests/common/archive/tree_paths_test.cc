#include "common/archive/tree_paths.h"

#include <gtest/gtest.h>

namespace jettyfleet {
namespace {

TEST(TreePathsTest, KnowsLogsAndTemporaryFilesByTheirNames) {
  for (const char* const path :
       {"logs", "server/logs/solr_gc", "standalone/tmp/vfs/a", "work/jsp/a", "base/work/jetty-0_0_0_0-8080/webapp/a",
        "gc.log.0.current", "app.LOG.2026-12-29.gz", "bin/nohup.out", "bin/solr-8983.pid", "RUNNING_PID"}) {
    EXPECT_TRUE(IsLogOrTemporaryPath(path)) << path;
  }
  for (const char* const path : {"data/orders.db", "conf/logback.xml", "uploads/work/contract.pdf", "catalog",
                                 "data/users/bob/tmp/draft", "login.html", "conf/log.properties", "2026"}) {
    EXPECT_FALSE(IsLogOrTemporaryPath(path)) << path;
  }
}

TEST(TreePathsTest, APathIsInATreeOnlyByItsWholeNames) {
  EXPECT_EQ(PathInTree("/opt/app//var/./data/", "/opt/app/"), "var/data");
  EXPECT_EQ(PathInTree("/opt/app-shared/data", "/opt/app"), std::nullopt);
  EXPECT_EQ(PathInTree("/opt/app/", "/opt/app"), std::nullopt);
}

}  // namespace
}  // namespace jettyfleet
