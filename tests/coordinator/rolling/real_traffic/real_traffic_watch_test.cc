// Runs rollouts on a modelled site, whose HAProxy also counts 50 requests a second of the traffic probe.
#include "coordinator/rolling/real_traffic/real_traffic_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <cstdint>
#include <functional>
#include <utility>

#include "coordinator/rolling/procedure/procedures.h"
#include "tests/coordinator/rolling/real_traffic/model_site.h"

namespace jettyfleet {
namespace {

using Affinity = ModelSetup::Affinity;
using Report = v1::RealTrafficReport;
using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr int kSeeds = 40;
constexpr Affinity kAffinities[] = {Affinity::kCookie, Affinity::kStickTable, Affinity::kNone};

ModelResponse LacksOnePageInTen(const ModelRequest& request) {
  return {.status = request.is_updated && request.chance < 0.1 ? 404 : 200};
}

ModelResponse HasUsualErrors(const ModelRequest& request) {
  return {.status = request.has_lost_session ? 401 : request.chance < 0.05 ? 404 : 200};
}

int CountStoppedRollouts(ModelSetup setup) {
  int stopped = 0;
  for (setup.seed = 1; setup.seed <= kSeeds; ++setup.seed) {
    ModelSite site(setup);
    site.RollOut();
    stopped += !site.Problem().empty();
  }
  return stopped;
}

TEST(RealTrafficWatch, AMissingPageEndsTheRolloutAtTheFirstNode) {
  for (const Affinity affinity : kAffinities) {
    int within_ten = 0;
    for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
      ModelSite site({.seed = seed, .affinity = affinity, .bake_seconds = 3, .respond = LacksOnePageInTen});
      site.RollOut();
      EXPECT_EQ(site.operation.visits.size(), 1) << "seed " << seed;
      EXPECT_THAT(site.Problem(), AllOf(HasSubstr("node-01 answered"), HasSubstr("4xx, compared with 0 of")));
      within_ten += site.failed <= 10;
    }
    EXPECT_GE(within_ten, kSeeds - 1) << static_cast<int>(affinity);
  }
}

TEST(RealTrafficWatch, More4xxAreOnlyReportedWithoutANewReleaseOrIfTheSiteSaysSo) {
  const std::function<void(ModelSite*)> exemptions[] = {
      [](ModelSite* site) { site->operation.spec.mutable_rollout()->set_restart_only(true); },
      [](ModelSite* site) { site->operation.spec.mutable_rollout()->mutable_task()->set_name("os-update"); },
      [](ModelSite* site) { site->view.description.mutable_resources(0)->add_report_only("4xx"); },
  };
  for (const auto& exempt : exemptions) {
    ModelSite site({.respond = LacksOnePageInTen});
    exempt(&site);
    site.operation.policy = PolicyOf(site.operation.spec);
    site.RollOut();
    EXPECT_EQ(site.Problem(), "");
    EXPECT_THAT(site.traffic.real_traffic.at(0).reason(), HasSubstr("4xx are only reported"));

    ModelSite failing({.respond = [](const ModelRequest& request) {
      return ModelResponse{.status = request.is_updated && request.chance < 0.1 ? 500 : 200};
    }});
    exempt(&failing);
    failing.operation.policy = PolicyOf(failing.operation.spec);
    failing.RollOut();
    EXPECT_THAT(failing.Problem(), HasSubstr("5xx"));
  }
}

TEST(RealTrafficWatch, ANodeHasNoMoreErrorsThanRequests) {
  ModelSite site({.respond = [](const ModelRequest& request) {
    return ModelResponse{.status = request.is_updated ? 502 : 200, .is_counted_twice = request.is_updated};
  }});
  site.RollOut();
  const Report& report = site.traffic.real_traffic.at(0);
  EXPECT_EQ(report.verdict(), Report::VERDICT_WORSE);
  EXPECT_GT(report.after().status_5xx(), 0);
  EXPECT_LE(report.after().status_5xx(), site.requests_to_first_node);
}

TEST(RealTrafficWatch, AFaultIsFoundAcrossBalancersAndReloads) {
  ModelSite site({.balancers = 2, .reload_every_seconds = 7, .respond = [](const ModelRequest& request) {
                    return ModelResponse{.status = request.is_updated && request.chance < 0.1 ? 500 : 200};
                  }});
  site.RollOut();
  EXPECT_THAT(site.Problem(), AllOf(HasSubstr("node-01 answered"), HasSubstr("5xx")));
}

TEST(RealTrafficWatch, GoodRolloutsPassAmongUsualErrorsAndLostSessions) {
  int stopped = 0;
  for (const Affinity affinity : kAffinities) {
    for (const int session_requests : {1, 20, 100'000}) {
      stopped +=
          CountStoppedRollouts({.session_requests = session_requests, .affinity = affinity, .respond = HasUsualErrors});
    }
  }
  EXPECT_LE(stopped, 1);
}

TEST(RealTrafficWatch, TheProbesRequestsAreNotReportedAsReal) {
  for (const Affinity affinity : kAffinities) {
    ModelSite site({.requests_per_second = 12, .affinity = affinity});
    site.UpdateNextNode();
    site.RunSeconds(47);
    const Report& report = site.traffic.real_traffic.at(0);
    EXPECT_EQ(report.verdict(), Report::VERDICT_NO_WORSE);
    EXPECT_NEAR(report.after().requests(), 200, 15);
    EXPECT_NEAR(report.old_nodes().requests(), 400, 15);
    EXPECT_NEAR(report.after().mean_response_ms(), 10, 6);
  }
}

TEST(RealTrafficWatch, AMomentOfRefusedSessionsIsNoFault) {
  EXPECT_EQ(CountStoppedRollouts({.requests_per_second = 30,
                                  .respond =
                                      [](const ModelRequest& request) {
                                        const bool is_early = request.is_updated && request.seconds_since_return < 8;
                                        return ModelResponse{.status = is_early && request.chance < 0.5 ? 401 : 200};
                                      }}),
            0);
}

TEST(RealTrafficWatch, SessionsWhoseLossShowsLateAreRarelyTakenForAFault) {
  EXPECT_LE(
      CountStoppedRollouts({.open_pages = 300, .poll_seconds = 30, .bake_seconds = 120, .respond = HasUsualErrors}),
      kSeeds / 10);
}

TEST(RealTrafficWatch, PagesThatGoOnPollingWithALostSessionAreNoFault) {
  const auto respond = [](const ModelRequest& request) {
    return ModelResponse{.status = request.is_from_stale_page ? 401 : 200};
  };
  EXPECT_EQ(CountStoppedRollouts({.open_pages = 18, .bake_seconds = 120, .respond = respond}), 0);
}

TEST(RealTrafficWatch, MissingPagesAreFoundOnAnyNodeAmongLostSessions) {
  for (const int node : {0, 1, 2}) {
    const auto respond = [node](const ModelRequest& request) {
      const bool is_missing = request.node == node && request.is_updated && request.chance < 0.5;
      return is_missing ? ModelResponse{.status = 404} : HasUsualErrors(request);
    };
    EXPECT_GE(CountStoppedRollouts({.session_requests = 5, .respond = respond}), kSeeds * 9 / 10) << node;
  }
}

TEST(RealTrafficWatch, SessionsWhoseLossShowsLateHideNoMissingPages) {
  const auto respond = [](const ModelRequest& request) {
    return request.is_updated && request.chance > 0.7 ? ModelResponse{.status = 404} : HasUsualErrors(request);
  };
  EXPECT_GE(CountStoppedRollouts({.open_pages = 300, .poll_seconds = 30, .bake_seconds = 10, .respond = respond}),
            kSeeds - 1);
}

TEST(RealTrafficWatch, ANodeThatAlwaysHadMoreErrorsIsRarelyWorse) {
  const auto respond = [](const ModelRequest& request) {
    return ModelResponse{.status = request.node == 0 && request.chance < 0.2 ? 500 : 200};
  };
  // The node's own past is only the few seconds before its drain.
  EXPECT_LE(CountStoppedRollouts({.requests_per_second = 60, .respond = respond}), kSeeds / 20);
}

TEST(RealTrafficWatch, AFailureOfBothReleasesIsTheSites) {
  bool is_database_down = false;
  ModelSite site(
      {.respond = [&](const ModelRequest&) { return ModelResponse{.status = is_database_down ? 503 : 200}; }});
  site.UpdateNextNode();
  is_database_down = true;
  site.RunSeconds(20);
  EXPECT_EQ(site.traffic.real_traffic.at(0).verdict(), Report::VERDICT_SITE_PROBLEM);
  ASSERT_TRUE(site.traffic.site_problem.has_value());
  EXPECT_EQ(site.traffic.site_problem->symptom, "real requests fail regardless of the release");
  is_database_down = false;
  site.RunSeconds(6);
  EXPECT_EQ(site.Problem(), "");
  EXPECT_FALSE(site.traffic.site_problem.has_value());
  EXPECT_THAT(site.traffic.earlier_site_problem, HasSubstr("had a problem for about 20s"));
  EXPECT_EQ(site.traffic.cost_of_absence.at("shop").client_errors, 0);
  EXPECT_EQ(site.traffic.longest_bake_extension, absl::Minutes(6)) << "a problem that recurs is waited for that long";
  EXPECT_TRUE(site.traffic.real_traffic_awaits.has_value()) << "the requests during the outage prove nothing";
}

TEST(RealTrafficWatch, SessionsThatAreLostAgainAndAgainAreADisturbanceThatHoldsNothingUp) {
  ModelSite site({});
  site.UpdateNextNode();
  const auto lose_sessions = [&site](int seconds) {
    site.lost_test_sessions_per_second = 20;
    site.RunSeconds(seconds);
    site.lost_test_sessions_per_second = 0;
    EXPECT_FALSE(site.traffic.site_problem.has_value());
    site.RunSeconds(30);
  };
  lose_sessions(1);
  EXPECT_THAT(site.traffic.site_disturbances, testing::IsEmpty()) << "each user has lost one session";

  lose_sessions(90);
  ASSERT_THAT(site.traffic.site_disturbances, testing::SizeIs(1));
  const SiteDisturbance& disturbance = site.traffic.site_disturbances[0];
  EXPECT_NEAR(absl::ToDoubleSeconds(disturbance.until - disturbance.since), 92, 3);
}

TEST(RealTrafficWatch, SessionsThatWereAlwaysLostAreNoDisturbance) {
  ModelSite site({});
  site.lost_test_sessions_per_second = 30;
  site.UpdateNextNode();
  site.UpdateNextNode();
  EXPECT_THAT(site.traffic.site_disturbances, testing::IsEmpty());
}

TEST(RealTrafficWatch, AnOutageAtAnyTimeBlamesNoNodeAndHidesNoFault) {
  for (int begins = 0; begins < 130; begins += 3) {
    for (const bool is_last_node_broken : {false, true}) {
      int requests = 0;
      ModelSite site({.bake_seconds = 20, .respond = [&](const ModelRequest& request) {
                        const int second = requests++ / 10;
                        const bool is_down = second >= begins && second < begins + 12;
                        const bool is_broken = is_last_node_broken && request.node == 2 && request.is_updated;
                        return ModelResponse{.status = is_down || (is_broken && request.chance < 0.3) ? 500 : 200};
                      }});
      site.RollOut();
      site.RunSeconds(30);
      EXPECT_THAT(site.Problem(), testing::MatchesRegex(is_last_node_broken ? ".*node-03 answered.*" : ""))
          << "from second " << begins;
    }
  }
}

TEST(RealTrafficWatch, AnOutageThatTheLoadBalancerNoticesBlamesNoNode) {
  for (int begins = 0; begins < 30; ++begins) {
    ModelSite site({.requests_per_second = 12, .session_requests = 10});
    site.UpdateNextNode();
    site.RunSeconds(begins);
    site.RunWithAllNodesDown(12);
    EXPECT_TRUE(site.traffic.site_problem.has_value()) << "from second " << begins;
    site.RunSeconds(30);
    EXPECT_EQ(site.Problem(), "") << "from second " << begins;
  }
}

TEST(RealTrafficWatch, ErrorsOfTheOldReleaseAloneDoNotHoldTheRollout) {
  bool has_migrated = false;
  ModelSite site({.respond = [&](const ModelRequest& request) {
    return ModelResponse{.status = has_migrated && !request.is_updated ? 500 : 200};
  }});
  site.UpdateNextNode();
  has_migrated = true;
  site.RunSeconds(15);
  EXPECT_EQ(site.Problem(), "");
  EXPECT_FALSE(site.traffic.site_problem.has_value());
}

TEST(RealTrafficWatch, AFloodOfErrorsIsFoundInTwoSeconds) {
  ModelSite site({.requests_per_second = 900, .respond = [](const ModelRequest& request) {
                    return ModelResponse{.status = request.is_updated ? 500 : 200};
                  }});
  site.RollOut();
  EXPECT_THAT(site.Problem(), HasSubstr("node-01 answered"));
  EXPECT_NEAR(site.failed, 600, 30);
}

TEST(RealTrafficWatch, EvidenceAddsUpOverNodesWithFewRequests) {
  ModelSite site({.nodes = 16, .requests_per_second = 2, .bake_seconds = 0, .respond = [](const ModelRequest& request) {
                    return ModelResponse{.status = request.is_updated && request.chance < 0.1 ? 500 : 200};
                  }});
  site.RollOut();
  EXPECT_THAT(site.Problem(), HasSubstr("the new release answered"));
  EXPECT_LE(site.failed, 12);
}

TEST(RealTrafficWatch, EvidenceStillAddsUpWhileTheAgentOfAnOldNodeIsAway) {
  ModelSite site({.nodes = 16, .requests_per_second = 2, .bake_seconds = 0, .respond = [](const ModelRequest& request) {
                    return ModelResponse{.status = request.is_updated && request.chance < 0.1 ? 500 : 200};
                  }});
  site.view.nodes[site.operation.instance_nodes.back()].connected = false;
  site.RollOut();
  EXPECT_THAT(site.Problem(), HasSubstr("the new release answered"));
  EXPECT_LE(site.failed, 12);
}

TEST(RealTrafficWatch, ReleasesThatLackEachOthersFilesAreStoppedWithinSeconds) {
  bool are_both_in_rotation = false;
  ModelSite site({.requests_per_second = 15, .affinity = Affinity::kNone, .respond = [&](const ModelRequest& request) {
                    are_both_in_rotation |= request.is_updated;
                    const bool is_missing = are_both_in_rotation && request.chance < (request.is_updated ? 0.3 : 0.15);
                    return ModelResponse{.status = is_missing ? 404 : 200};
                  }});
  site.UpdateNextNode();
  EXPECT_LE(site.Bake(), 8);
  EXPECT_THAT(site.Problem(), HasSubstr("Session affinity"));
}

TEST(RealTrafficWatch, RedirectsCanBeReportedOnly) {
  const ModelSetup setup = {.respond = [](const ModelRequest& request) {
    return ModelResponse{.status = request.is_updated && request.chance < 0.2 ? 302 : 200};
  }};
  ModelSite site(setup);
  site.RollOut();
  EXPECT_THAT(site.Problem(), AllOf(HasSubstr("with 3xx"), HasSubstr("report_only: [3xx]")));

  ModelSite exempt(setup);
  exempt.view.description.mutable_resources(0)->add_report_only("3xx");
  exempt.RollOut();
  EXPECT_EQ(exempt.Problem(), "");
  EXPECT_THAT(exempt.traffic.real_traffic.at(0).reason(), HasSubstr("3xx are only reported"));
  EXPECT_GT(exempt.traffic.real_traffic.at(0).after().status_3xx(), 20);
}

TEST(RealTrafficWatch, ARedirectLoopIsFoundAmong304) {
  const auto respond = [](const ModelRequest& request) {
    if (request.is_updated && request.chance > 0.9) return ModelResponse{.status = 302, .repeats = 19};
    return ModelResponse{.status = request.earlier_requests > 0 && request.chance < 0.55 ? 304 : 200};
  };
  EXPECT_GE(CountStoppedRollouts({.requests_per_second = 18,
                                  .session_requests = 10,
                                  .bake_seconds = 10,
                                  .seconds_before = 120,
                                  .respond = respond}),
            kSeeds * 9 / 10);
}

TEST(RealTrafficWatch, TheFirstNodeHasToAnswerALongPoll) {
  for (const bool is_broken : {false, true}) {
    for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
      const auto respond = [is_broken](const ModelRequest& request) {
        if (request.chance > 0.08) return ModelResponse();
        return is_broken && request.is_updated ? ModelResponse{.status = 504, .ms = 40'000}
                                               : ModelResponse{.ms = 20'000};
      };
      ModelSite site({.seed = seed,
                      .requests_per_second = 18,
                      .session_requests = 10,
                      .bake_seconds = 10,
                      .seconds_before = 60,
                      .respond = respond});
      site.UpdateNextNode();
      const int seconds = site.Bake();
      EXPECT_EQ(site.Problem().empty(), !is_broken) << "seed " << seed;
      EXPECT_LE(seconds, is_broken ? 80 : 45) << "seed " << seed;
    }
  }
}

TEST(RealTrafficWatch, AMeanAmongLongPollsIsRightOrMissing) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    ModelSite site({.seed = seed,
                    .requests_per_second = 18,
                    .bake_seconds = 10,
                    .seconds_before = 60,
                    .respond = [](const ModelRequest& request) {
                      return ModelResponse{.ms = request.chance < 0.05 ? 12'000.0 : 10.0};
                    }});
    site.RollOut();
    for (const Report& report : site.traffic.real_traffic) {
      for (const v1::RealTrafficCounts& counts : {report.before(), report.after(), report.old_nodes()}) {
        if (!counts.has_mean_response_ms()) continue;
        EXPECT_NEAR(counts.mean_response_ms(), 610, 203) << "seed " << seed;
      }
    }
  }
}

TEST(RealTrafficWatch, UploadsThatABusyNodeHidesAreNotHeldAgainstAnIdleOne) {
  ModelSetup setup = {
      .nodes = 2,
      .requests_per_second = 60,
      .session_requests = 100'000,
      .bake_seconds = 60,
      .bot_seconds = 0.6,
      .seconds_before = 30,
      .respond = [](const ModelRequest& request) { return ModelResponse{.ms = request.is_from_bot ? 3000.0 : 20.0}; }};
  EXPECT_EQ(CountStoppedRollouts(setup), 0);

  setup.respond = [](const ModelRequest& request) {
    return ModelResponse{.ms = request.is_from_bot && request.is_updated && request.chance < 0.5 ? 3000.0 : 20.0};
  };
  EXPECT_GE(CountStoppedRollouts(setup), kSeeds * 3 / 4) << "only the new release has slow responses";
}

TEST(RealTrafficWatch, AMeanIsRightOrMissing) {
  int means = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const double ms = 5.0 * seed;
    ModelSite site({.seed = seed, .requests_per_second = 12, .respond = [ms](const ModelRequest&) {
                      return ModelResponse{.ms = ms};
                    }});
    site.RollOut();
    for (const Report& report : site.traffic.real_traffic) {
      for (const v1::RealTrafficCounts& counts : {report.before(), report.after(), report.old_nodes()}) {
        if (!counts.has_mean_response_ms()) continue;
        ++means;
        EXPECT_NEAR(counts.mean_response_ms(), ms, ms / 3);
      }
    }
  }
  EXPECT_GT(means, 4 * kSeeds);
}

TEST(RealTrafficWatch, ANodeThatIsSlowForAMinuteIsWaitedFor) {
  ModelSite site({.bake_seconds = 10, .respond = [](const ModelRequest& request) {
                    return ModelResponse{.ms = request.is_updated && request.seconds_since_return < 60 ? 300.0 : 20.0};
                  }});
  site.UpdateNextNode();
  EXPECT_NEAR(site.Bake(), 62, 6);
  site.RollOut();
  EXPECT_EQ(site.Problem(), "");
  // The coordinator makes a new view for each decision.
  site.traffic.longest_bake_extension = absl::ZeroDuration();
  site.RunSeconds(1);
  EXPECT_EQ(site.traffic.longest_bake_extension, absl::Minutes(5));
}

TEST(RealTrafficWatch, AGivenBudgetIsSpentFirst) {
  ModelSite site({.respond = LacksOnePageInTen});
  site.operation.spec.mutable_budget()->set_client_errors(25);
  site.RollOut();
  EXPECT_THAT(site.Problem(), HasSubstr("node-01"));
  EXPECT_GT(site.failed, 25);
}

TEST(RealTrafficWatch, WithoutAnOldNodeThePastIsTheReference) {
  // No client leaves its node, so the first node gets requests only when the second one is out.
  ModelSite site({.nodes = 2, .session_requests = 100'000, .respond = LacksOnePageInTen});
  site.RollOut();
  EXPECT_THAT(site.Problem(),
              testing::ContainsRegex("node-01 answered .* with 4xx, compared with 0 of [0-9]+ on all nodes before"));
}

// No session leaves its node, so the first node gets only the clients without one until the second has been drained.
ModelSetup TwoNodesWhereClientsWithoutSessionGet(ModelResponse response) {
  return {.nodes = 2,
          .requests_per_second = 25,
          .session_requests = 100'000,
          .bake_seconds = 5,
          .bot_seconds = 0.33,
          .seconds_before = 30,
          .seconds_draining = 30,
          .seconds_out = 10,
          .respond = [=](const ModelRequest& request) { return request.is_from_bot ? response : ModelResponse(); }};
}

TEST(RealTrafficWatch, ANodeIsNotBlamedForGettingAllUploadsWhileTheLastOldNodeDrains) {
  EXPECT_EQ(CountStoppedRollouts(TwoNodesWhereClientsWithoutSessionGet({.ms = 3000})), 0);
}

TEST(RealTrafficWatch, ANodeIsNotBlamedForGettingAllUsualErrorsWhileTheLastOldNodeDrains) {
  EXPECT_EQ(CountStoppedRollouts(TwoNodesWhereClientsWithoutSessionGet({.status = 500})), 0);
}

TEST(RealTrafficWatch, ANodeThatGetsOnlyItsShareOfTheUploadsIsNotSlow) {
  ModelSetup setup = TwoNodesWhereClientsWithoutSessionGet({.ms = 3000});
  setup.requests_per_second = 4;
  setup.seconds_draining = 0;
  EXPECT_EQ(CountStoppedRollouts(setup), 0);
}

TEST(RealTrafficWatch, AClientWithLongReportsMayMoveBetweenTwoNodes) {
  for (const int seconds : {1, 2, 3}) {
    ModelSetup setup = {.nodes = 2, .requests_per_second = 30, .bake_seconds = 10, .seconds_draining = 20};
    // The client asks for a report at this interval, however many requests its node gets from others.
    setup.respond = [seconds, node = 1, requests = 0](const ModelRequest& request) mutable {
      if (request.is_updated) node = 0;
      if (++requests < 30 * seconds || request.node != node) return ModelResponse();
      requests = 0;
      return ModelResponse{.ms = 3000};
    };
    EXPECT_EQ(CountStoppedRollouts(setup), 0) << "a report every " << seconds << " s";
  }
}

TEST(RealTrafficWatch, AReleaseThatFailsOnlyInSessionsIsFoundOnTwoNodes) {
  for (const ModelResponse fault : {ModelResponse{.status = 500}, ModelResponse{.ms = 3000}}) {
    ModelSetup setup = TwoNodesWhereClientsWithoutSessionGet({});
    setup.bot_seconds = 0.1;
    setup.requests_per_second = 4;
    setup.seconds_out = 30;
    setup.respond = [fault](const ModelRequest& request) {
      return request.is_updated && !request.is_from_bot && request.chance < 0.25 ? fault : ModelResponse();
    };
    EXPECT_GE(CountStoppedRollouts(setup), kSeeds * 9 / 10) << fault.status;
  }
}

TEST(RealTrafficWatch, ASlowReleaseIsFoundUnlessTheBudgetIsOff) {
  const ModelSetup setup = {.bake_seconds = 3, .respond = [](const ModelRequest& request) {
                              return ModelResponse{.ms = request.is_updated ? 150.0 : 20.0};
                            }};
  ModelSite site(setup);
  site.RollOut();
  EXPECT_THAT(site.Problem(), AllOf(HasSubstr("node-01 took"), HasSubstr("--budget-slower allows 50 %")));
  EXPECT_EQ(site.operation.visits.size(), 1);

  ModelSite unlimited(setup);
  unlimited.operation.spec.mutable_budget()->set_slower_percent(0);
  unlimited.RollOut();
  EXPECT_EQ(unlimited.Problem(), "");
}

TEST(RealTrafficWatch, AVerdictOnSlowResponsesSaysWhichFigureIsAnEstimate) {
  ModelSite site({.respond = [](const ModelRequest& request) {
    return ModelResponse{.ms = request.is_updated && request.chance < 0.125 ? 3000.0 : 20.0};
  }});
  site.RollOut();
  EXPECT_THAT(site.Problem(), AllOf(HasSubstr(" answered at least "), HasSubstr(", compared with an estimated ")));
}

TEST(RealTrafficWatch, AColdJvmIsNoSlowRelease) {
  EXPECT_EQ(
      CountStoppedRollouts({.respond =
                                [](const ModelRequest& request) {
                                  const double cold = 2000 * std::exp(-request.seconds_since_return / 20.0);
                                  return ModelResponse{.ms = 40 * request.chance + (request.is_updated ? cold : 0)};
                                }}),
      0);
}

TEST(RealTrafficWatch, ANodeThatWasAlwaysSlowerIsNotWorse) {
  EXPECT_EQ(CountStoppedRollouts({.requests_per_second = 60,
                                  .bake_seconds = 90,
                                  .respond =
                                      [](const ModelRequest& request) {
                                        return ModelResponse{.ms = request.node == 0 ? 600.0 : 100.0};
                                      }}),
            0);
}

TEST(RealTrafficWatch, OutdatedAveragesDoNotExcuseSlowTestResponses) {
  const auto doubles = [](const ModelRequest& request) {
    return (request.is_updated ? 120 : 60) + 20 * request.chance;
  };
  ModelSetup setup = {.bake_seconds = 10, .seconds_before = 200, .test_ms = doubles};
  // The first node got the previous release first. The other nodes' averages are still those of a faster one before it.
  setup.respond = [doubles,
                   earlier = setup.seconds_before * setup.requests_per_second](const ModelRequest& request) mutable {
    return ModelResponse{.ms = --earlier >= 0 && request.node > 0 ? 5 : doubles(request)};
  };
  for (setup.seed = 1; setup.seed <= kSeeds; ++setup.seed) {
    ModelSite site(setup);
    site.RollOut();
    ASSERT_THAT(site.Problem(), HasSubstr("node-01 took")) << "seed " << setup.seed;
    EXPECT_EQ(site.operation.visits.size(), 1) << "seed " << setup.seed;
  }
}

TEST(RealTrafficWatch, APauseOfItsPeersDoesNotHideThatANodeWasAlwaysSlower) {
  for (const int slow_node : {0, 1}) {
    const auto usual_ms = [slow_node](const ModelRequest& request) {
      return (request.node == slow_node ? 100 : 30) * (0.5 + request.chance);
    };
    ModelSetup setup = {.nodes = 2, .bake_seconds = 10, .seconds_before = 60, .seconds_out = 5};
    setup.respond = [usual_ms](const ModelRequest& request) { return ModelResponse{.ms = usual_ms(request)}; };
    // The other node collects garbage in the fifth second of the rollout.
    setup.test_ms = [usual_ms, slow_node, sent = 0](const ModelRequest& request) mutable {
      return sent++ / 50 == 4 && request.node != slow_node ? 900 : usual_ms(request);
    };
    EXPECT_EQ(CountStoppedRollouts(setup), 0) << "node " << slow_node;
  }
}

TEST(RealTrafficWatch, OnlyTheFirstNodeIsWatchedForEnoughRequests) {
  ModelSite site({.bake_seconds = 3});
  site.UpdateNextNode();
  EXPECT_NEAR(site.Bake(), 17, 4);
  site.UpdateNextNode();
  EXPECT_EQ(site.Bake(), 3);
  EXPECT_EQ(site.traffic.real_traffic.at(0).verdict(), Report::VERDICT_NO_WORSE);
  EXPECT_EQ(site.traffic.real_traffic.at(1).verdict(), Report::VERDICT_NOT_JUDGED);
}

TEST(RealTrafficWatch, OnlyTheFirstAndTheLastNodeWaitForTheDefaultBakeTime) {
  for (const int requests_per_second : {0, 100}) {
    for (const bool is_default : {true, false}) {
      ModelSite site(
          {.nodes = 4, .requests_per_second = requests_per_second, .bake_seconds = 10, .is_bake_default = is_default});
      std::vector<int> seconds;
      for (int node = 0; node < 4; ++node) {
        site.UpdateNextNode();
        seconds.push_back(site.Bake());
      }
      const int between = is_default ? 0 : 10;
      EXPECT_THAT(seconds, testing::ElementsAre(10, between, between, 10)) << requests_per_second;
    }
  }
}

TEST(RealTrafficWatch, ANodeWhoseErrorsHaveJustBegunIsNotCalledNoWorse) {
  int errors_to_come = 0;
  ModelSite site({.requests_per_second = 30, .bake_seconds = 10, .respond = [&](const ModelRequest& request) {
                    return ModelResponse{.status = request.is_updated && errors_to_come-- > 0 ? 500 : 200};
                  }});
  site.UpdateNextNode();
  site.Bake();
  ASSERT_EQ(site.traffic.real_traffic.at(0).verdict(), Report::VERDICT_NO_WORSE);
  errors_to_come = 3;
  site.RunSeconds(1);
  EXPECT_EQ(site.traffic.real_traffic.at(0).verdict(), Report::VERDICT_NOT_JUDGED);
  EXPECT_THAT(site.traffic.real_traffic.at(0).reason(), HasSubstr("too few for a verdict"));
}

TEST(RealTrafficWatch, TheLastCanaryIsWatchedBeforeThePause) {
  ModelSite site({.nodes = 4, .requests_per_second = 100, .bake_seconds = 10, .is_bake_default = true});
  site.operation.spec.mutable_rollout()->set_canary_count(2);
  site.operation.spec.mutable_rollout()->set_pause_after_canaries(true);
  site.UpdateNextNode();
  site.Bake();
  site.UpdateNextNode();
  EXPECT_EQ(site.Bake(), 10);
}

TEST(RealTrafficWatch, ASlowNodeIsFoundAlthoughTheNextOneHasFollowedAtOnce) {
  ModelSetup setup = {.requests_per_second = 0, .bake_seconds = 10, .is_bake_default = true};
  setup.test_ms = [](const ModelRequest& request) {
    return request.is_updated && request.node == 1 && request.seconds_since_return > 3 ? 200 : 10;
  };
  ModelSite site(setup);
  site.RollOut();
  EXPECT_EQ(site.operation.visits.size(), 3);
  EXPECT_THAT(site.Problem(), HasSubstr("node-02"));
}

TEST(RealTrafficWatch, FewerRequestsAreEnoughWhereTheyComeSlowly) {
  ModelSite site({.requests_per_second = 2, .bake_seconds = 10});
  site.UpdateNextNode();
  // Waiting for 65 requests would take about 95 s.
  EXPECT_NEAR(site.Bake(), 45, 10);
}

TEST(RealTrafficWatch, ABrokenLastNodeIsFoundAlthoughItGetsFewNewSessions) {
  const auto respond = [](const ModelRequest& request) {
    return ModelResponse{.status = request.is_updated && request.node == 2 && request.earlier_requests > 0 ? 500 : 200};
  };
  EXPECT_GE(CountStoppedRollouts({.session_requests = 30, .bake_seconds = 3, .respond = respond}), kSeeds * 9 / 10);
}

TEST(RealTrafficWatch, NothingIsAwaitedWithoutRealTraffic) {
  for (const Affinity affinity : kAffinities) {
    ModelSite site({.requests_per_second = 0, .affinity = affinity, .bake_seconds = 3});
    site.UpdateNextNode();
    EXPECT_EQ(site.Bake(), 3);
    EXPECT_EQ(site.traffic.real_traffic.at(0).verdict(), Report::VERDICT_NOT_JUDGED);
    EXPECT_EQ(site.traffic.real_traffic.at(0).reason(), "too few real requests");
  }
}

TEST(RealTrafficWatch, NothingIsAwaitedWithoutABakeTime) {
  ModelSite site({.bake_seconds = 0});
  site.UpdateNextNode();
  EXPECT_EQ(site.Bake(), 0);
}

TEST(RealTrafficWatch, ModeTcpHasNoStatuses) {
  ModelSite site({.bake_seconds = 3, .respond = LacksOnePageInTen});
  for (v1::LbServerFact& server : *site.view.load_balancers["lb-01"].report.mutable_lb_servers()) {
    server.set_passes_connections_on(true);
  }
  site.UpdateNextNode();
  EXPECT_EQ(site.Bake(), 3);
  EXPECT_EQ(site.traffic.real_traffic.at(0).verdict(), Report::VERDICT_NOT_JUDGED);
  EXPECT_THAT(site.traffic.real_traffic.at(0).reason(),
              HasSubstr("neither a load balancer nor the nodes have reported"));
}

TEST(RealTrafficWatch, ARestartIsReportedAndTheComparisonGoesOn) {
  bool is_broken = false;
  ModelSite site({.respond = [&](const ModelRequest& request) {
    return is_broken ? LacksOnePageInTen(request) : ModelResponse();
  }});
  site.UpdateNextNode();
  site.RunSeconds(30);
  site.RestartCoordinator();
  site.RunSeconds(5);
  EXPECT_EQ(site.traffic.real_traffic.at(0).verdict(), Report::VERDICT_NOT_JUDGED);
  EXPECT_THAT(site.traffic.real_traffic.at(0).reason(),
              HasSubstr("before the coordinator's restart were not evaluated"));
  is_broken = true;
  site.RunSeconds(120);
  EXPECT_THAT(site.Problem(), HasSubstr("node-01 answered"));
}

TEST(RealTrafficWatch, APatchNightAlsoComparesTheOtherApplications) {
  const auto fails_when_patched = [](const ModelRequest& request) {
    return ModelResponse{.status = request.is_updated && request.chance < 0.3 ? 500 : 200};
  };
  ModelSite site({.respond = fails_when_patched});
  site.view.description.add_resources()->set_name("admin");
  site.operation.spec.set_resource("admin");
  site.operation.spec.set_scenario(v1::SCENARIO_ROLLOUT);
  site.operation.spec.mutable_rollout()->mutable_task()->set_name("os-update");
  site.operation.policy = PolicyOf(site.operation.spec);
  site.operation.others["shop"] = {"node-01", "node-02", "node-03"};
  site.RollOut();
  EXPECT_EQ(site.operation.visits.size(), 1);
  EXPECT_THAT(site.traffic.real_traffic,
              testing::Contains(AllOf(testing::Property(&Report::resource, "shop"),
                                      testing::Property(&Report::verdict, Report::VERDICT_WORSE))));
}

ModelResponse FailsOrdersWhenUpdated(const ModelRequest& request) {
  return {.status = request.is_updated && request.chance < 0.5 ? 500 : 200};
}

TEST(RealTrafficWatch, OnAQuietSiteErrorsOfTheUpdatedNodesAloneAreNoPass) {
  for (const bool is_counted_by_nodes : {false, true}) {
    int unexplained = 0;
    for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
      ModelSite site({.seed = seed,
                      .requests_per_second = 1,
                      .affinity = Affinity::kNone,
                      .bake_seconds = 10,
                      .respond = FailsOrdersWhenUpdated,
                      .is_counted_by_nodes = is_counted_by_nodes,
                      .busy_seconds = 0.33});
      site.RollOut();
      EXPECT_TRUE(!site.Problem().empty() || site.failed < 3) << "seed " << seed << ": " << site.failed << " failed";
      EXPECT_LE(site.failed, 10) << "seed " << seed;
      EXPECT_LE(site.operation.visits.size(), 2) << "seed " << seed;
      unexplained += FindBy(site.traffic.real_traffic, &Report::code, v1::RESULT_CODE_UNEXPLAINED_ERRORS) != nullptr;
    }
    EXPECT_GE(unexplained, kSeeds / 2);
  }
}

TEST(RealTrafficWatch, ASiteWithoutClientsIsNotWatchedLongerAndSaysSo) {
  for (const bool is_counted_by_nodes : {false, true}) {
    ModelSite site({.requests_per_second = 0, .bake_seconds = 10, .is_counted_by_nodes = is_counted_by_nodes});
    for (int node = 0; node < 3; ++node) {
      site.UpdateNextNode();
      EXPECT_EQ(site.Bake(), 10);
    }
    EXPECT_EQ(site.seconds_before_second_stop, 0);
    for (const Report& report : site.traffic.real_traffic) EXPECT_TRUE(report.had_no_clients()) << report.DebugString();
  }
}

TEST(RealTrafficWatch, WithLongVisitsTheFirstNodeIsJudgedWhileTheSecondIsDrained) {
  for (const bool is_counted_by_nodes : {false, true}) {
    ModelSetup setup = {.session_requests = 100'000, .bake_seconds = 10, .is_counted_by_nodes = is_counted_by_nodes};
    ModelSite good(setup);
    good.RollOut();
    EXPECT_EQ(good.Problem(), "");
    EXPECT_THAT(good.seconds_before_second_stop, AllOf(testing::Gt(5), testing::Lt(60)));
    setup.respond = FailsOrdersWhenUpdated;
    ModelSite bad(setup);
    bad.UpdateNextNode();
    bad.Bake();
    EXPECT_EQ(bad.Problem(), "");
    bad.UpdateNextNode();
    EXPECT_THAT(bad.Problem(), HasSubstr("node-01 answered"));
    EXPECT_GT(bad.seconds_before_second_stop, 0);
    EXPECT_LE(bad.failed, 10);
  }
}

TEST(RealTrafficWatch, TestRequestsThatAllReachOneNodeDoNotHideTheClientsOfTheOthers) {
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    ModelSite site({.seed = seed,
                    .requests_per_second = 3,
                    .session_requests = 10,
                    .affinity = ModelSetup::Affinity::kAddress,
                    .is_counted_by_nodes = true,
                    .requests_per_test_page = 1,
                    .do_counts_arrive_one_by_one = seed % 2 == 0});
    site.UpdateNextNode();
    site.RunSeconds(30);
    EXPECT_NEAR(site.traffic.real_traffic.at(0).after().requests(), site.requests_to_first_node, 5) << seed;
  }
}

TEST(RealTrafficWatch, ACanaryWithoutClientsIsWatchedForTheAnnouncedTime) {
  ModelSite site({.session_requests = 100'000, .bake_seconds = 10});
  site.operation.spec.mutable_rollout()->set_pause_after_canaries(true);
  site.operation.spec.mutable_rollout()->set_canary_count(1);
  site.UpdateNextNode();
  EXPECT_EQ(site.Bake(), 130);
}

TEST(RealTrafficWatch, NodesThatCannotCountAreNotEvaluatedAndSayWhy) {
  const auto fact = [](HostView* host) { return host->report.mutable_responses(0); };
  const std::pair<std::function<void(HostView*)>, const char*> cases[] = {
      {[](HostView* host) { host->counts_responses = host->host != "node-03"; }, "node-03 is too old"},
      {[&](HostView* host) { fact(host)->set_error("no AF_PACKET"); }, "no AF_PACKET"},
      {[&](HostView* host) { fact(host)->set_dropped_packets(fact(host)->responses() / 500); }, "missed packets"},
      {[&](HostView* host) {
         fact(host)->set_unreadable_packets(fact(host)->responses() + 1);
         fact(host)->set_unreadable_protocol("TLS");
       },
       "by TLS"},
      {[&](HostView* host) {
         fact(host)->clear_responses();
         fact(host)->clear_test_path_requests();
       },
       "do not see the test requests"},
  };
  for (const auto& [change, reason] : cases) {
    ModelSite site({.is_counted_by_nodes = true});
    site.change_node = change;
    site.RollOut();
    ASSERT_EQ(site.traffic.real_traffic.size(), 3);
    EXPECT_EQ(site.traffic.real_traffic[0].verdict(), Report::VERDICT_NOT_JUDGED) << reason;
    EXPECT_THAT(site.traffic.real_traffic[0].reason(), HasSubstr(reason));
    EXPECT_FALSE(site.traffic.real_traffic[0].had_no_clients());
  }
}

TEST(RealTrafficWatch, TheReportNamesAnExcuseThatHasCancelledAVerdict) {
  ModelSite budgeted({.respond = FailsOrdersWhenUpdated});
  budgeted.operation.spec.mutable_budget()->set_client_errors(100'000);
  budgeted.UpdateNextNode();
  budgeted.Bake();
  EXPECT_THAT(budgeted.traffic.real_traffic[0].excuses(), testing::Contains(HasSubstr("--budget-client-errors")));

  ModelSite idle({.open_pages = 300, .poll_seconds = 30, .respond = [](const ModelRequest& request) {
                    return ModelResponse{.status = request.has_lost_session ? 401 : 200};
                  }});
  idle.UpdateNextNode();
  idle.Bake();
  EXPECT_EQ(idle.Problem(), "");
  EXPECT_THAT(idle.traffic.real_traffic[0].excuses(), testing::Contains(HasSubstr("lost sessions")));

  ModelSite clean({});
  clean.RollOut();
  EXPECT_THAT(clean.traffic.real_traffic[0].excuses(), testing::IsEmpty());
}

}  // namespace
}  // namespace jettyfleet
