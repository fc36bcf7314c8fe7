// Counts false alarms and missed faults on many kinds of modelled site. All runs are seeded. The environment variable
// MODEL_SEEDS multiplies their number, MODEL_FIRST_SEED selects fresh ones, and each test prints its counts.
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "tests/coordinator/rolling/real_traffic/model_site.h"

namespace jettyfleet {
namespace {

using Affinity = ModelSetup::Affinity;

struct SiteKind {
  std::string name;
  ModelSetup setup;
};

std::string KindName(const testing::TestParamInfo<SiteKind>& info) { return info.param.name; }

int NumberFromEnvironment(const char* name) {
  int number = 1;
  const char* const text = std::getenv(name);
  return text != nullptr && absl::SimpleAtoi(text, &number) ? number : 1;
}

// Large sites take longer to model, and each of their rollouts has more nodes to blame.
int SeedsFor(const ModelSetup& setup) {
  return NumberFromEnvironment("MODEL_SEEDS") * (setup.nodes <= 3 ? 100 : setup.nodes <= 8 ? 20 : 4);
}

uint64_t SeedOfRun(int run) { return NumberFromEnvironment("MODEL_FIRST_SEED") + run; }

// Adds each site once more with the nodes' own counts. Every second one has the test traffic that `setup` describes,
// unless the site is about clients who request the page of the test traffic.
std::vector<SiteKind> AlsoCountedByNodes(std::vector<SiteKind> sites) {
  for (std::size_t i = 0, count = sites.size(); i < count; ++i) {
    SiteKind site = sites[i];
    site.name += "_by_nodes";
    site.setup.is_counted_by_nodes = true;
    site.setup.tests_health_page = i % 2 == 0 && site.setup.requests_per_test_page > 1;
    sites.push_back(std::move(site));
  }
  return sites;
}

ModelResponse FailsOneInTwenty(const ModelRequest& request) { return {.status = request.chance < 0.05 ? 500 : 200}; }

ModelResponse FailsOneInTwoHundred(const ModelRequest& request) {
  return {.status = request.chance < 0.005 ? 500 : 200};
}

ModelResponse TurnsBotsAway(const ModelRequest& request) {
  return {.status = request.is_from_bot ? 404 : 200, .ms = 10 + 30 * request.chance};
}

ModelResponse RefusesLostSessions(const ModelRequest& request) {
  return request.has_lost_session ? ModelResponse{.status = 401} : TurnsBotsAway(request);
}

ModelResponse RefusesLostSessionsAmong404(const ModelRequest& request) {
  return {.status = request.has_lost_session ? 401 : request.chance < 0.05 ? 404 : 200};
}

ModelResponse CannotFindLostSessions(const ModelRequest& request) {
  return {.status = request.has_lost_session || request.is_from_bot ? 404 : 200};
}

// Each session begins with a redirect and an expensive login.
ModelResponse HasLogin(const ModelRequest& request) {
  if (request.earlier_requests == 0 || request.has_lost_session) return {.status = 302};
  return {.ms = request.earlier_requests == 1 ? 600.0 : 20.0};
}

ModelResponse WarmsUp(const ModelRequest& request) {
  const double cold = request.is_updated ? 1500 * std::exp(-request.seconds_since_return / 15.0) : 0;
  return {.ms = (20 + cold) * 2 * request.chance};
}

ModelResponse HasSlowReports(const ModelRequest& request) { return {.ms = request.chance < 0.02 ? 4000.0 : 30.0}; }

// A browser revalidates what it has fetched before.
ModelResponse HasCachedPages(const ModelRequest& request) {
  return {.status = request.earlier_requests > 0 && request.chance < 0.6 ? 304 : 200};
}

ModelResponse HasLongPolls(const ModelRequest& request) { return {.ms = request.chance < 0.08 ? 12'000.0 : 10.0}; }

// One client asks for one long report after the other, and moves to the first node when that returns.
auto HasClientWithReports() {
  return [has_moved = false, requests = 0](const ModelRequest& request) mutable {
    has_moved = has_moved || request.is_updated;
    return ModelResponse{.ms = request.node == (has_moved ? 0 : 1) && ++requests % 30 == 0 ? 3000.0 : 10.0};
  };
}

// Two clients without cookies take turns, and one of them uploads. While two nodes serve, round robin sends all
// uploads to the same one.
auto HasUploadsInEverySecondTurn() {
  return [turns = 0](const ModelRequest& request) mutable {
    return ModelResponse{.ms = request.is_from_bot && ++turns % 2 == 0 ? 3000.0 : 10.0};
  };
}

std::vector<SiteKind> GoodSites() {
  std::vector<SiteKind> sites = {
      {"bots", {.requests_per_second = 12, .session_requests = 10, .bot_seconds = 0.33, .respond = TurnsBotsAway}},
      {"bots_without_affinity", {.affinity = Affinity::kNone, .bot_seconds = 0.33, .respond = TurnsBotsAway}},
      {"bots_and_lost_sessions", {.session_requests = 10, .bot_seconds = 0.33, .respond = RefusesLostSessions}},
      {"rare_5xx", {.session_requests = 20, .respond = FailsOneInTwoHundred}},
      {"logins", {.requests_per_second = 30, .session_requests = 100, .clients = 200, .respond = HasLogin}},
      {"warm_up", {.session_requests = 10, .respond = WarmsUp}},
      {"client_with_reports", {.requests_per_second = 30, .seconds_before = 120, .respond = HasClientWithReports()}},
      {"cached_pages", {.requests_per_second = 18, .session_requests = 10, .respond = HasCachedPages}},
      {"cached_pages_in_long_sessions",
       {.requests_per_second = 100, .session_requests = 200, .clients = 100, .respond = HasCachedPages}},
      {"long_polls", {.requests_per_second = 18, .session_requests = 10, .respond = HasLongPolls}},
      {"slow_reports", {.requests_per_second = 30, .session_requests = 10, .respond = HasSlowReports}},
      {"two_nodes", {.nodes = 2, .session_requests = 10, .bot_seconds = 0.33, .respond = RefusesLostSessions}},
      {"two_nodes_with_usual_5xx", {.nodes = 2, .respond = FailsOneInTwenty}},
      {"drain", {.session_requests = 20, .seconds_draining = 30, .respond = RefusesLostSessionsAmong404}},
      {"long_visits", {.session_requests = 240, .seconds_draining = 5, .respond = RefusesLostSessions}},
      {"long_visits_with_logins", {.nodes = 2, .session_requests = 240, .respond = HasLogin}},
      {"little_traffic",
       {.requests_per_second = 1,
        .session_requests = 10,
        .clients = 4,
        .respond = RefusesLostSessions,
        .busy_seconds = 0.7}},
      {"little_traffic_with_rare_5xx",
       {.requests_per_second = 1, .affinity = Affinity::kNone, .respond = FailsOneInTwoHundred, .busy_seconds = 0.7}},
      {"little_traffic_with_usual_5xx",
       {.requests_per_second = 1, .affinity = Affinity::kNone, .respond = FailsOneInTwenty, .busy_seconds = 0.7}},
      {"by_address",
       {.session_requests = 50,
        .affinity = Affinity::kAddress,
        .bot_seconds = 0.33,
        .respond = RefusesLostSessions,
        .requests_per_test_page = 1}},
      {"by_address_with_usual_5xx",
       {.session_requests = 50,
        .affinity = Affinity::kAddress,
        .respond = FailsOneInTwenty,
        .requests_per_test_page = 1}},
      {"test_page_in_long_visits",
       {.nodes = 2, .session_requests = 240, .respond = RefusesLostSessions, .requests_per_test_page = 1}},
      {"test_page_with_usual_5xx", {.session_requests = 20, .respond = FailsOneInTwenty, .requests_per_test_page = 1}},
  };
  for (const int nodes : {3, 8, 16, 32}) {
    const std::string size = std::to_string(nodes);
    sites.push_back(
        {"usual_5xx_on_" + size, {.nodes = nodes, .requests_per_second = 20 * nodes, .respond = FailsOneInTwenty}});
    sites.push_back({"sticky_on_" + size,
                     {.nodes = nodes,
                      .requests_per_second = 5 * nodes,
                      .session_requests = 50,
                      .clients = 20 * nodes,
                      .respond = RefusesLostSessionsAmong404}});
  }
  for (SiteKind& site : sites) site.setup.bake_seconds = 10;
  for (std::size_t i = 0, count = sites.size(); i < count; ++i) {
    if (sites[i].setup.nodes < 3 || sites[i].setup.nodes > 8) continue;
    SiteKind site = sites[i];
    site.name += "_at_once";
    site.setup.is_bake_default = true;
    sites.push_back(std::move(site));
  }
  // Idle clients find out over minutes that their sessions are lost.
  for (const int session_requests : {1, 20, 100'000}) {
    for (const auto& [pages, poll_seconds] : {std::pair(30, 60), std::pair(300, 30), std::pair(300, 300)}) {
      const std::string name = "idle_" + std::to_string(pages) + "_every_" + std::to_string(poll_seconds) +
                               "s_sessions_of_" + std::to_string(session_requests);
      const ModelSetup setup = {.session_requests = session_requests,
                                .open_pages = pages,
                                .poll_seconds = poll_seconds,
                                .bake_seconds = 60,
                                .respond = RefusesLostSessions};
      sites.push_back({name, setup});
      sites.push_back({name + "_among_404", setup});
      sites.back().setup.respond = RefusesLostSessionsAmong404;
      sites.push_back({name + "_among_bots", setup});
      sites.back().setup.bot_seconds = 0.33;
    }
  }
  for (const int poll_seconds : {30, 300}) {
    const std::string name = "404_for_idle_every_" + std::to_string(poll_seconds) + "s";
    const ModelSetup setup = {.session_requests = 20,
                              .open_pages = 300,
                              .poll_seconds = poll_seconds,
                              .bake_seconds = 60,
                              .respond = CannotFindLostSessions};
    sites.push_back({name, setup});
    sites.push_back({name + "_among_bots", setup});
    sites.back().setup.bot_seconds = 0.33;
  }
  // The only client with a session stays away from the first node, which therefore gets hardly more than the uploads.
  sites.push_back({"uploads_in_turn",
                   {.requests_per_second = 30,
                    .session_requests = 100'000,
                    .bake_seconds = 10,
                    .clients = 1,
                    .seconds_between_bot_pairs = 3,
                    .seconds_out = 10,
                    .respond = HasUploadsInEverySecondTurn()}});
  return sites;
}

class GoodRelease : public testing::TestWithParam<SiteKind> {};

TEST_P(GoodRelease, IsStoppedAtMostOnceInAHundred) {
  ModelSetup setup = GetParam().setup;
  setup.seconds_before = 120;
  // More seeds leave less to chance, and rollouts with a short bake time are quick to model.
  const int seeds = SeedsFor(setup) * (setup.nodes <= 3 && setup.bake_seconds <= 10 ? 2 : 1);
  int stopped = 0;
  std::string example;
  for (int run = 0; run < seeds; ++run) {
    setup.seed = SeedOfRun(run);
    ModelSite site(setup);
    site.RollOut();
    if (site.Problem().empty()) continue;
    ++stopped;
    example = site.Problem();
  }
  std::cout << "stopped: " << stopped << " of " << seeds << " " << GetParam().name << " " << example << "\n";
  EXPECT_LE(stopped * 100, seeds) << example;
}

INSTANTIATE_TEST_SUITE_P(Sites, GoodRelease, testing::ValuesIn(AlsoCountedByNodes(GoodSites())), KindName);

std::vector<SiteKind> SitesWithThreeTimesTheErrors() {
  std::vector<SiteKind> sites;
  for (const int percent : {2, 5}) {
    const auto respond = [percent](const ModelRequest& request) {
      return ModelResponse{.status = request.chance * 100 < (request.is_updated ? 3 : 1) * percent ? 500 : 200};
    };
    const std::string name = std::to_string(percent) + "_percent_";
    for (const int nodes : {3, 8, 16, 32}) {
      sites.push_back({name + "on_" + std::to_string(nodes),
                       {.nodes = nodes, .requests_per_second = 20 * nodes, .bake_seconds = 10, .respond = respond}});
    }
    sites.push_back({name + "with_few_clients", {.requests_per_second = 12, .bake_seconds = 10, .respond = respond}});
    sites.push_back({name + "with_long_sessions",
                     {.requests_per_second = 300, .session_requests = 20'000, .bake_seconds = 10, .respond = respond}});
  }
  return sites;
}

class ThreeTimesTheErrors : public testing::TestWithParam<SiteKind> {};

TEST_P(ThreeTimesTheErrors, AreNeverCalledNoWorse) {
  ModelSetup setup = GetParam().setup;
  const int seeds = SeedsFor(setup);
  int no_worse = 0;
  int worse = 0;
  for (int run = 0; run < seeds; ++run) {
    setup.seed = SeedOfRun(run);
    ModelSite site(setup);
    site.UpdateNextNode();
    site.Bake();
    no_worse += site.traffic.real_traffic.at(0).verdict() == v1::RealTrafficReport::VERDICT_NO_WORSE;
    worse += !site.Problem().empty();
  }
  std::cout << "worse at the first node: " << worse << " of " << seeds << " " << GetParam().name << "\n";
  EXPECT_EQ(no_worse, 0);
  const bool has_enough_requests = setup.requests_per_second >= 20 * setup.nodes && setup.session_requests == 1;
  EXPECT_GE(worse * 4, has_enough_requests ? seeds * 3 : 0);
}

INSTANTIATE_TEST_SUITE_P(Sites, ThreeTimesTheErrors,
                         testing::ValuesIn(AlsoCountedByNodes(SitesWithThreeTimesTheErrors())), KindName);

// The faults hit one request in eight, at 12 requests a second.
std::vector<SiteKind> SitesWithBadRelease() {
  const std::pair<std::string, ModelResponse> faults[] = {{"403", {.status = 403}},  {"404", {.status = 404}},
                                                          {"302", {.status = 302}},  {"500", {.status = 500}},
                                                          {"hang", {.hangs = true}}, {"slow", {.ms = 3000}}};
  std::vector<SiteKind> sites;
  std::vector<SiteKind> by_address;
  for (const auto& [name, fault] : faults) {
    ModelSetup setup = {.requests_per_second = 12,
                        .session_requests = 10,
                        .bake_seconds = 10,
                        .seconds_before = 120,
                        .seconds_out = 10};
    setup.respond = [fault = fault](const ModelRequest& request) {
      return request.is_updated && !request.is_from_bot && request.chance < 0.125 ? fault : TurnsBotsAway(request);
    };
    sites.push_back({name, setup});
    sites.push_back({name + "_without_affinity", setup});
    sites.back().setup.affinity = Affinity::kNone;
    sites.push_back({name + "_among_bots", setup});
    sites.back().setup.bot_seconds = 0.33;
    by_address.push_back({name + "_by_address", setup});
    by_address.back().setup.affinity = Affinity::kAddress;
    by_address.back().setup.requests_per_test_page = 1;
  }
  sites.insert(sites.end(), by_address.begin(), by_address.end());
  return sites;
}

class BadRelease : public testing::TestWithParam<SiteKind> {};

TEST_P(BadRelease, StopsAtTheFirstNodeAfterFewRequests) {
  ModelSetup setup = GetParam().setup;
  const int seeds = SeedsFor(setup);
  std::vector<int> harmed;
  int at_first_node = 0;
  for (int run = 0; run < seeds; ++run) {
    setup.seed = SeedOfRun(run);
    ModelSite site(setup);
    site.RollOut();
    at_first_node += !site.Problem().empty() && site.operation.visits.size() == 1;
    harmed.push_back(site.failed);
  }
  std::sort(harmed.begin(), harmed.end());
  std::cout << "stopped at the first node: " << at_first_node << " of " << seeds << ", harmed: median "
            << harmed[seeds / 2] << ", 90 % " << harmed[seeds * 9 / 10] << " " << GetParam().name << "\n";
  // Among the bots' 404, more 4xx take longer to show.
  const bool is_masked = absl::StartsWith(GetParam().name, "40") && absl::StrContains(GetParam().name, "among_bots");
  if (absl::StartsWith(GetParam().name, "404_among_bots_by_nodes")) {
    // The nodes cannot tell a fault's 404s from those of bots. The manual states this miss rate.
    EXPECT_GE(at_first_node * 100, seeds * 45);
    return;
  }
  EXPECT_GE(at_first_node * 100, seeds * (is_masked ? 80 : 97));
  if (setup.is_counted_by_nodes && absl::ascii_isdigit(GetParam().name[0]) && GetParam().name[0] != '5') {
    // The nodes allow for more 3xx and 4xx of lost sessions than HAProxy does.
    EXPECT_LE(harmed[seeds * 9 / 10], 20);
    return;
  }
  EXPECT_LE(harmed[seeds / 2], is_masked ? 12 : 8);
  if (!is_masked) {
    // Without cookies, a node gets its full share at once, while its slow responses do not count yet.
    const bool is_slow_at_once = absl::StartsWith(GetParam().name, "slow_") &&
                                 (setup.affinity == Affinity::kNone || setup.affinity == Affinity::kAddress);
    EXPECT_LE(harmed[seeds * 9 / 10], is_slow_at_once ? 12 : 10);
  }
}

INSTANTIATE_TEST_SUITE_P(Faults, BadRelease, testing::ValuesIn(AlsoCountedByNodes(SitesWithBadRelease())), KindName);

// The few requests before the first node leaves say little about the usual 404s, so that those during its absence can
// look like lost sessions.
TEST(MissingPages, AreMostlyFoundOnASmallSiteWhoseNodesCount) {
  ModelSetup setup = {.nodes = 2,
                      .requests_per_second = 8,
                      .affinity = Affinity::kNone,
                      .bake_seconds = 10,
                      .seconds_before = 3,
                      .seconds_out = 10};
  setup.is_counted_by_nodes = true;
  setup.respond = [](const ModelRequest& request) {
    return ModelResponse{.status = request.chance < (request.is_updated ? 0.5 : 0.05) ? 404 : 200};
  };
  const int seeds = 3 * SeedsFor(setup);
  int stopped = 0;
  for (int run = 0; run < seeds; ++run) {
    setup.seed = SeedOfRun(run);
    ModelSite site(setup);
    site.RollOut();
    stopped += !site.Problem().empty();
  }
  std::cout << "stopped for missing pages: " << stopped << " of " << seeds << "\n";
  EXPECT_GE(stopped * 100, seeds * 95);
}

// The release answers one request in eight only after seconds, and the site has always done so with one in fifty.
SiteKind SiteWithMoreSlowResponses() {
  const auto respond = [](const ModelRequest& request) {
    return ModelResponse{.ms = request.chance < (request.is_updated ? 0.125 : 0.02) ? 3000.0 : 10.0};
  };
  return {"among_usual_ones",
          {.requests_per_second = 12,
           .session_requests = 10,
           .bake_seconds = 10,
           .seconds_before = 120,
           .seconds_out = 10,
           .respond = respond}};
}

class MoreSlowResponses : public testing::TestWithParam<SiteKind> {};

// The manual states the miss rate at the first node.
TEST_P(MoreSlowResponses, StopMostRollouts) {
  ModelSetup setup = GetParam().setup;
  const int seeds = SeedsFor(setup);
  int stopped = 0;
  int at_first_node = 0;
  for (int run = 0; run < seeds; ++run) {
    setup.seed = SeedOfRun(run);
    ModelSite site(setup);
    site.RollOut();
    if (site.Problem().empty()) continue;
    ++stopped;
    at_first_node += site.operation.visits.size() == 1;
  }
  std::cout << "stopped for slow responses: " << stopped << " of " << seeds << ", at the first node: " << at_first_node
            << " " << GetParam().name << "\n";
  EXPECT_GT(stopped * 2, seeds);
}

INSTANTIATE_TEST_SUITE_P(Sites, MoreSlowResponses, testing::ValuesIn(AlsoCountedByNodes({SiteWithMoreSlowResponses()})),
                         KindName);

// Only the second of three nodes has the fault.
std::vector<SiteKind> SitesWithBadSecondNode() {
  std::vector<SiteKind> sites;
  for (SiteKind site : SitesWithBadRelease()) {
    if (!absl::StartsWith(site.name, "500") && !absl::StartsWith(site.name, "hang")) continue;
    site.setup.respond = [respond = site.setup.respond](ModelRequest request) {
      request.is_updated = request.is_updated && request.node == 1;
      return respond(request);
    };
    sites.push_back(std::move(site));
  }
  return sites;
}

class BadSecondNode : public testing::TestWithParam<SiteKind> {};

TEST_P(BadSecondNode, IsFoundAsOftenIfTheThirdFollowsAtOnce) {
  ModelSetup setup = GetParam().setup;
  const int seeds = SeedsFor(setup);
  int found[2] = {};
  for (const bool at_once : {false, true}) {
    setup.is_bake_default = at_once;
    std::vector<int> harmed;
    for (int run = 0; run < seeds; ++run) {
      setup.seed = SeedOfRun(run);
      ModelSite site(setup);
      site.RollOut();
      found[at_once] += !site.Problem().empty();
      harmed.push_back(site.failed);
    }
    std::sort(harmed.begin(), harmed.end());
    std::cout << "second node found: " << found[at_once] << " of " << seeds << ", harmed: median " << harmed[seeds / 2]
              << ", 90 % " << harmed[seeds * 9 / 10] << " " << GetParam().name << (at_once ? " at once\n" : "\n");
  }
  EXPECT_GE(found[true] * 100, found[false] * 100 - 5 * seeds);
}

INSTANTIATE_TEST_SUITE_P(Faults, BadSecondNode, testing::ValuesIn(AlsoCountedByNodes(SitesWithBadSecondNode())),
                         KindName);

}  // namespace
}  // namespace jettyfleet
