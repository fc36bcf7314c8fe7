#include "agent/pacemaker/cib_document.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;
using testing::SizeIs;

CibDocument WithResources(const std::string& resources) {
  const absl::StatusOr<CibDocument> cib =
      CibDocument::Parse("<configuration><resources>" + resources + "</resources></configuration>");
  EXPECT_TRUE(cib.ok()) << cib.status();
  return cib.ok() ? *cib : CibDocument();
}

TEST(CibDocumentTest, AUnitHasOneSpelling) {
  for (const char* const primitive :
       {"<primitive id='app' class='systemd' type='jetty9'/>",
        "<primitive id='app' class='systemd' type='jetty9.service'/>",
        "<primitive id='app' class='service' type='jetty9'/>",
        "<primitive id='app' class='service' type='jetty9.service'/>",
        "<template id='web' class='systemd' type='jetty9'/><primitive id='app' template='web'/>"}) {
    const CibDocument cib = WithResources(primitive);
    EXPECT_TRUE(cib.RunsUnit("jetty9")) << primitive;
    EXPECT_FALSE(cib.RunsUnit("jetty")) << primitive;
    const std::optional<CibDocument::Primitive> app = cib.FindPrimitive("app");
    ASSERT_TRUE(app.has_value()) << primitive;
    EXPECT_EQ(app->agent, "systemd:jetty9") << primitive;
  }
  EXPECT_FALSE(WithResources("<template id='web' class='systemd' type='jetty9'/>").RunsUnit("jetty9"));
  EXPECT_FALSE(WithResources("<primitive id='app' class='lsb' type='jetty9'/>").RunsUnit("jetty9"));
}

TEST(CibDocumentTest, WhatATemplateSaysHoldsUnlessThePrimitiveSaysOtherwise) {
  const CibDocument cib = WithResources(R"(
      <template id="web" class="systemd" type="jetty9">
        <meta_attributes id="w-m">
          <nvpair id="w-1" name="migration-threshold" value="3"/><nvpair id="w-2" name="failure-timeout" value="60s"/>
        </meta_attributes>
        <operations>
          <op id="w-3" name="monitor" interval="10s"/><op id="w-4" name="stop" interval="0" timeout="90s"/>
        </operations>
      </template>
      <primitive id="jetty" template="web">
        <meta_attributes id="j-m"><nvpair id="j-1" name="migration-threshold" value="5"/></meta_attributes>
        <operations><op id="j-2" name="monitor" interval="20s"/></operations>
      </primitive>)");
  const auto meta = ElementsAre(Pair("failure-timeout", "60s"), Pair("migration-threshold", "5"));
  EXPECT_THAT(cib.FindPrimitive("jetty")->meta, meta);
  EXPECT_EQ(cib.Operations("jetty", "monitor").at(0).interval, "20s");
  EXPECT_THAT(*cib.Meta("jetty"), meta);
  ASSERT_THAT(cib.Operations("jetty", "monitor"), SizeIs(1));
  EXPECT_EQ(cib.Operations("jetty", "monitor")[0].interval, "20s");
  ASSERT_THAT(cib.Operations("jetty", "stop"), SizeIs(1));
  EXPECT_EQ(cib.Operations("jetty", "stop")[0].timeout, "90s");
}

TEST(CibDocumentTest, TheRuleThatMovesTheCoordinatorIsNoLease) {
  const absl::StatusOr<CibDocument> cib = CibDocument::Parse(R"(<configuration><constraints>
      <rsc_location id="jettyfleet-takeover" rsc="coordinator">
        <rule id="jettyfleet-takeover-rule" score="-INFINITY" boolean-op="and">
          <expression id="jettyfleet-takeover-host" attribute="#uname" operation="eq" value="node-01"/>
          <date_expression id="jettyfleet-takeover-end" operation="lt" end="2027-01-08T10:02:00Z"/>
        </rule>
      </rsc_location>
      <rsc_location id="jettyfleet-d-1-node-02" rsc="jetty-clone"/>
      </constraints></configuration>)");
  ASSERT_TRUE(cib.ok()) << cib.status();
  ASSERT_THAT(cib->Ours(), SizeIs(1));
  EXPECT_EQ(cib->Ours()[0].id(), "jettyfleet-d-1-node-02");
}

TEST(CibDocumentTest, AFenceDeviceOfATemplateIsOne) {
  const std::string device = R"(
      <template id="power" class="stonith" type="fence_ipmilan"><instance_attributes id="p-i">
        <nvpair id="p-1" name="pcmk_reboot_action" value="off"/>
      </instance_attributes></template>)";
  EXPECT_THAT(WithResources(device + "<primitive id='f' template='power'/>").FencingProblem(),
              HasSubstr("fence device f does 'off' instead of reboot"));
  EXPECT_EQ(WithResources(device + "<primitive id='f' template='power'><instance_attributes id='f-i'>"
                                   "<nvpair id='f-1' name='pcmk_reboot_action' value='reboot'/>"
                                   "</instance_attributes></primitive>")
                .FencingProblem(),
            "");
  EXPECT_EQ(WithResources(device).FencingProblem(), "the cluster has no fence device");
}

}  // namespace
}  // namespace jettyfleet
