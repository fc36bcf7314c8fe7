#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ostream>
#include <set>
#include <string>
#include <vector>

#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/rollout/visit_order.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::set<std::string> Nodes(int count) {
  std::set<std::string> nodes;
  for (int i = 1; i <= count; ++i) nodes.insert("node-0" + std::to_string(i));
  return nodes;
}

TEST(VisitingOrder, IsByNameWithTheDcLast) {
  EXPECT_THAT(VisitingOrder({"c", "a", "b"}, "a", ""), ElementsAre("b", "c", "a"));
}

TEST(VisitingOrder, PutsTheCoordinatorsNodeBeforeTheDc) {
  EXPECT_THAT(VisitingOrder({"c", "a", "b"}, "b", "a"), ElementsAre("c", "a", "b"));
}

TEST(VisitingOrder, TakesACoordinatorOnTheDc) {
  EXPECT_THAT(VisitingOrder({"c", "a", "b"}, "a", "a"), ElementsAre("b", "c", "a"));
}

TEST(VisitingOrder, NeedsNeitherAmongTheNodes) {
  EXPECT_THAT(VisitingOrder({"b", "a"}, "x", "y"), ElementsAre("a", "b"));
  EXPECT_TRUE(VisitingOrder({}, "x", "y").empty());
}

struct Row {
  const char* name;
  uint32_t asked;
  int started;
  int online;
  uint32_t min_serving;
  std::size_t most;
  const char* why;
};

void PrintTo(const Row& row, std::ostream* out) { *out << row.name; }

class MostAtOnceTest : public testing::TestWithParam<Row> {};

TEST_P(MostAtOnceTest, AsManyAsTheClusterBears) {
  const Row& row = GetParam();
  v1::DrillSpec spec;
  spec.set_min_serving(row.min_serving);
  spec.mutable_rollout()->set_max_unavailable(row.asked);
  v1::ClusterFact fact;
  for (const std::string& node : Nodes(row.online)) {
    fact.add_nodes()->set_name(node);
    fact.mutable_nodes()->rbegin()->set_online(true);
  }
  fact.mutable_quorum()->set_total_votes(row.online);
  fact.mutable_quorum()->set_quorum(row.online / 2 + 1);
  const AtOnce at_once = MostAtOnce(spec, fact, Nodes(row.started));
  EXPECT_EQ(at_once.nodes, row.most);
  EXPECT_THAT(at_once.limited_by,
              *row.why == '\0' ? testing::IsEmpty() : testing::Matcher<std::string>(HasSubstr(row.why)));
}

INSTANTIATE_TEST_SUITE_P(Rows, MostAtOnceTest,
                         testing::Values(Row{"drill", 0, 7, 7, 1, 1, ""}, Row{"one", 1, 7, 7, 1, 1, ""},
                                         Row{"as_asked", 3, 7, 7, 1, 3, ""},
                                         Row{"quorum", 4, 7, 7, 1, 3, "quorum needs 4 of the 7 votes"},
                                         Row{"min_serving", 3, 7, 7, 5, 2, "min_serving is 5, and 7 instances"},
                                         Row{"at_least_one", 3, 3, 3, 3, 1, "min_serving is 3"},
                                         Row{"two_nodes", 2, 2, 2, 1, 1, "min_serving is 1"},
                                         Row{"a_spare", 2, 6, 7, 1, 1, "to a node that has none"}),
                         [](const auto& info) { return std::string(info.param.name); });

TEST(NextTogether, CanariesGoOneAfterTheOther) {
  v1::DrillSpec spec;
  spec.mutable_rollout()->set_canary_count(2);
  EXPECT_THAT(NextTogether(spec, PolicyOf(spec), Nodes(5), 0, 3, "node-01", ""), ElementsAre("node-02"));
  EXPECT_THAT(NextTogether(spec, PolicyOf(spec), Nodes(5), 2, 3, "node-01", ""),
              ElementsAre("node-02", "node-03", "node-04"));
  EXPECT_THAT(NextTogether(spec, PolicyOf(spec), {"node-01"}, 4, 3, "node-01", ""), ElementsAre("node-01"));
}

TEST(NextTogether, ARollbackKeepsTheOrderOfItsNodes) {
  v1::DrillSpec spec;
  for (const char* node : {"node-03", "node-01", "node-02"}) spec.add_nodes(node);
  spec.mutable_rollout()->set_rolls_back("ro-1");
  EXPECT_THAT(NextTogether(spec, PolicyOf(spec), Nodes(3), 0, 2, "node-03", ""), ElementsAre("node-03", "node-01"));
  EXPECT_THAT(NextTogether(spec, PolicyOf(spec), {"node-02"}, 2, 2, "node-03", ""), ElementsAre("node-02"));
}

}  // namespace
}  // namespace jettyfleet
