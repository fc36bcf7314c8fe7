#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <pugixml.hpp>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/render/operation_views.h"
#include "tests/common/render/golden.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;
using testing::Not;

const absl::Time kNow = absl::FromUnixSeconds(1795435300);

v1::OperationReport Report() {
  auto report = ReadMessage<v1::OperationReport>("drill_failed.txtpb");
  *report.mutable_seconds() = ReadMessage<v1::TrafficSeconds>("drill_seconds.txtpb");
  return report;
}

// Well-formed but for the doctype and the elements that HTML does not close.
pugi::xml_document Parse(const std::string& html) {
  std::string xml = absl::StrReplaceAll(html, {{"<!DOCTYPE html>\n", ""}});
  for (const char* const meta : {"charset=\"utf-8\">", "initial-scale=1\">", "'unsafe-inline'\">"}) {
    xml = absl::StrReplaceAll(xml,
                              {{meta, absl::StrCat(std::string(meta).substr(0, std::string(meta).size() - 1), "/>")}});
  }
  pugi::xml_document document;
  const pugi::xml_parse_result parsed = document.load_string(xml.c_str());
  EXPECT_TRUE(parsed) << parsed.description() << ": " << xml.substr(static_cast<std::size_t>(parsed.offset), 80);
  return document;
}

TEST(ReportHtmlTest, ItIsOneFileThatLoadsNothing) {
  const std::string html = RenderReportHtml(Report(), kNow);
  const pugi::xml_document document = Parse(html);
  EXPECT_TRUE(document.select_nodes("//script | //link | //img | //iframe | //@src | //@href").empty());
  EXPECT_THAT(html, Not(HasSubstr("url(")));
  EXPECT_FALSE(document.select_nodes("//svg").empty());
  EXPECT_LT(html.size(), 200'000u);
}

TEST(ReportHtmlTest, ItsFiguresAreThoseOfTheReport) {
  const v1::OperationReport report = Report();
  const pugi::xml_document document = Parse(RenderReportHtml(report, kNow));
  EXPECT_THAT(document.select_node("//p[contains(@class, 'verdict')]").node().text().get(), HasSubstr("FAILED"));
  EXPECT_EQ(document.select_node("//p[@class = 'reason']").node().text().get(), report.reason());
  std::string all;
  for (const pugi::xpath_node& row : document.select_nodes("//tr[th = 'total']/td")) {
    absl::StrAppend(&all, row.node().text().get(), " ");
  }
  EXPECT_TRUE(absl::StartsWith(all, absl::StrCat(report.traffic().requests(), " ", report.traffic().failures(), " ")))
      << all;
}

TEST(ReportHtmlTest, WhatPeopleTypedStaysText) {
  v1::OperationReport report = Report();
  const std::string typed = "</title><script>alert(1)</script>\" onload='x' & \x1b[31m";
  report.mutable_spec()->set_why(typed);
  report.mutable_spec()->set_cluster(typed);
  report.set_reason(typed);
  report.mutable_nodes(0)->set_node(typed);
  report.add_remarks(typed);
  const pugi::xml_document document = Parse(RenderReportHtml(report, kNow));
  EXPECT_TRUE(document.select_nodes("//script | //@onload").empty());
  EXPECT_EQ(document.select_node("//dt[. = 'by']/following-sibling::dd[1]").node().text().get(),
            absl::StrCat(report.spec().who(), ": ", absl::StrReplaceAll(typed, {{"\x1b", "?"}})));
}

TEST(ReportHtmlTest, WithoutSecondsAndNodesItSaysSo) {
  const std::string html = RenderReportHtml(ReadMessage<v1::OperationReport>("drill_refused.txtpb"), kNow);
  Parse(html);
  EXPECT_THAT(html, HasSubstr("No traffic was sent"));
  EXPECT_THAT(html, Not(HasSubstr("<svg")));
}

TEST(ReportHtmlTest, TheTimelineShowsWhatTheOperationDidBetweenNodes) {
  v1::OperationReport report = Report();
  v1::StepSpan* const span = report.mutable_seconds()->add_spans();
  span->set_step("bake <time>");
  *span->mutable_from() = report.began_at();
  *span->mutable_to() = report.ended_at();
  const pugi::xml_document document = Parse(RenderReportHtml(report, kNow));
  EXPECT_EQ(document.select_nodes("//svg//rect[starts-with(title, 'bake <time>')]").size(), 1);
}

}  // namespace
}  // namespace jettyfleet
