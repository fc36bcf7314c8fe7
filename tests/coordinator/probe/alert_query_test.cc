#include "coordinator/probe/alert_query.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::FieldsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(AlertQueryTest, NothingFires) {
  EXPECT_THAT(*ParseSeries(R"({"status":"success","data":{"resultType":"vector","result":[]}})"), IsEmpty());
}

TEST(AlertQueryTest, ASeriesIsIdentifiedByItsLabelsAndNotByItsValue) {
  EXPECT_THAT(*ParseSeries(R"({"status":"success","data":{"resultType":"vector","result":[
              {"metric":{"job":"n","__name__":"ALERTS","alertname":"DiskFull","instance":"a\"b"},"value":[1.5,"1"]},
              {"metric":{"__name__":"up"},"value":[1.5,"0"]},
              {"metric":{},"value":[1.5,"7"]}]}})"),
              ElementsAre(FieldsAre("DiskFull", R"(DiskFull{instance="a\"b",job="n"})"), FieldsAre("up", "up{}"),
                          FieldsAre("", "{}")));
}

TEST(AlertQueryTest, AnythingButAListOfSeriesIsAnError) {
  for (const char* const answer : {"", "<html>", R"({"status":"error","error":"parse error"})",
                                   R"({"status":"success","data":{"resultType":"scalar","result":[1,"1"]}})"}) {
    EXPECT_THAT(std::string(ParseSeries(answer).status().message()), HasSubstr("correct the query")) << answer;
  }
}

TEST(AlertQueryTest, AnAnswerWithAWarningIsIncomplete) {
  const std::string empty = R"({"status":"success","data":{"resultType":"vector","result":[]},"warnings":)";
  EXPECT_THAT(std::string(ParseSeries(empty + R"(["remote_read: 503 Service Unavailable"]})").status().message()),
              HasSubstr("incomplete (remote_read: 503"));
  EXPECT_TRUE(ParseSeries(empty + R"(["PromQL info: metric might not be a counter"]})").ok());
}

TEST(AlertQueryTest, ANodesNameCannotBreakTheQuery) {
  const std::string query = R"(a{node="${node}"} > b{node!="${node}"})";
  EXPECT_EQ(QueryForNode(query, "node-01.example"), R"(a{node="node-01.example"} > b{node!="node-01.example"})");
  EXPECT_EQ(QueryForNode("'${node}'", "a\"'`\\\n}b"), "'a______b'");
  EXPECT_EQ(QueryForNode("${node}", ""), "jettyfleet-no-node");
}

}  // namespace
}  // namespace jettyfleet
