// Tests anchors, merge keys, empty lists, document markers and template variables.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/description/description_yaml.h"
#include "common/description/yaml_reader.h"
#include "coordinator/access/access_rules.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr char kSevenLines[] = R"(apiVersion: jettyfleet/v1
kind: Cluster
cluster: blue
resources:
  - name: jetty
    unit: jetty9
    health: {port: 8080}
)";

// Returns the description in its canonical form, or the error.
std::string Read(const std::string& after, const std::string& before = "") {
  const auto read = ParseDescription(absl::StrCat(before, kSevenLines, after, "\n"), "f");
  return read.ok() ? EmitDescription(*read) : std::string(read.status().message());
}

std::string ReadSchedule(const std::string& keys) {
  return Read(absl::StrCat("schedules: [{name: s, opens: daily, lasts: 1h30m, ", keys, "}]"));
}

std::string ReadAccess(const std::string& text) {
  const auto read = ParseAccessRules(text, "f");
  return read.ok() ? read->ShortDebugString() : std::string(read.status().message());
}

TEST(YamlSyntaxTest, AliasesAndMergesMeanTheSameAsTheirExpansion) {
  EXPECT_EQ(Read("    <<: *more\nnodes: *all", "x-all: &all [a, b]\nx-more: &more {unit: other, back_within: 90}\n"),
            Read("    back_within: 90s\nnodes: [a, b]"));
}

TEST(YamlSyntaxTest, ErrorsAroundAnchorsHaveAPosition) {
  EXPECT_THAT(Read("nodes: *all"), StartsWith("f:8:8: this alias (*) has no anchor"));
  EXPECT_THAT(Read("nodes: &a [*a]"), StartsWith("f:8:12: an alias (*) cannot be used inside"));
  EXPECT_THAT(Read("nodes: [&a b, &a c]"), StartsWith("f:8:15: anchor \"a\" is already defined on line 8"));
  EXPECT_THAT(Read("x-a: &a b\nnodes: *a"), StartsWith("f:9:8: key \"nodes\": must be a list"));
  EXPECT_THAT(Read("    <<: *a", "x-a: &a {min_serving: x}\n"), StartsWith("f:1:23: key \"resources[0].min_serving\""));
  EXPECT_THAT(Read("    x-a: &a b"), StartsWith("f:8:5: key \"x-a\": is not recognised"));
}

TEST(YamlSyntaxTest, TheLimitsApplyAfterExpansion) {
  std::string wide = "x-0: &a0 a\n";
  std::string deep = wide;
  for (int i = 1; i < 40; ++i) {
    absl::StrAppend(&wide, "x-", i, ": &a", i, " [*a", i - 1, ", *a", i - 1, "]\n");
    absl::StrAppend(&deep, "x-", i, ": &a", i, " [*a", i - 1, "]\n");
  }
  EXPECT_THAT(Read(wide), HasSubstr("more than 20000 values in one file once its aliases are expanded"));
  EXPECT_THAT(Read(deep), HasSubstr("nested deeper than 16 levels"));
  EXPECT_THAT(Read(absl::StrCat("x-a: [&a ", std::string(kYamlLimitBytes / 4, 'a'), ", *a, *a, *a]")),
              HasSubstr("larger than 1048576 bytes once its aliases are expanded"));
}

TEST(YamlSyntaxTest, EmptyListsAndDocumentMarkersChangeNothing) {
  for (const char* text : {"blackouts: []", "blackouts:", "schedules: []", "checks: []", "load_balancers: []",
                           "labels: {}", "addresses: {}", "    paths: {}", "    paths: {shared: []}",
                           "    identity: {archives: []}", "---", "...", "...\n---\n# end"}) {
    EXPECT_EQ(Read(text), Read("")) << text;
  }
  EXPECT_EQ(Read("", "---\n# header\n---\n"), Read(""));
  EXPECT_THAT(Read("---\n---\nnodes: [a, b]"), StartsWith("f:10:1: more than one document"));
  EXPECT_THAT(Read("...\nnodes: [a, b]"), StartsWith("f:9:1: more than one document"));
  EXPECT_THAT(Read("---\n,"), StartsWith("f:9:1: "));
}

TEST(YamlSyntaxTest, AnEmptyListNeverMeansAllOrADefault) {
  for (const char* text :
       {"nodes: []", "nodes:", "    nodes: []", "    ports: []", "    smoke_test: {requests: []}",
        "traffic: {url: 'http://lb/', requests: []}", "    ready_for_next: {path: /, headers: {}}"}) {
    EXPECT_THAT(Read(text), HasSubstr("; remove the key to ")) << text;
  }
  EXPECT_THAT(ReadSchedule("scenarios: []"), HasSubstr("must be a list with at least one item"));
}

TEST(YamlSyntaxTest, ABareNumberIsRefusedWhereSecondsAreUnlikely) {
  for (const char* keys :
       {"budget: {p99: 500}", "budget: {longest_gap: 500}", "quiet: 30", "spread: 5", "task: t, task_limit: 30"}) {
    EXPECT_THAT(ReadSchedule(keys), HasSubstr("needs a unit here")) << keys;
  }
  EXPECT_THAT(ReadSchedule("budget: {p99: 0.5s}"), HasSubstr("p99: 500ms"));
  EXPECT_THAT(ReadSchedule("budget: {p99: 50d}"), HasSubstr("is too long"));
  EXPECT_THAT(Read("drilled_every: 5w"), HasSubstr("drilled_every: 35d"));
}

TEST(YamlSyntaxTest, AnUnrenderedTemplateVariableIsNamed) {
  for (const char* text : {"nodes: {{ nodes }}", "nodes: '{{ nodes }}'", "nodes: [{{ a }}-01]", "nodes: [web-{{ a }}]",
                           "nodes: ${NODES}", "nodes: <%= @nodes %>", "{% if a %}\nnodes: [a]\n{% endif %}",
                           "{{ more }}", "    min_serving: \"{{ .Values.n }}\"", "labels: {'{{ a }}': b}",
                           "without_fencing: {by: '{{ user }}', reason: r}"}) {
    EXPECT_THAT(Read(text), testing::AllOf(StartsWith("f:8:"), HasSubstr("is an unrendered template variable")))
        << text;
  }
  EXPECT_EQ(Read("# {{ ansible_managed }}"), Read(""));
  EXPECT_THAT(Read("    ready_for_next: {path: /, data: '{{ a }}'}"), HasSubstr("data: \"{{ a }}\""));
}

TEST(YamlSyntaxTest, FreeTextWithWhatLooksLikeAVariableWorksWithAWarning) {
  const std::string text = absl::StrCat(kSevenLines, "without_fencing: {by: ada, reason: 'in ${JETTY_BASE}'}\n",
                                        "alerts: {prometheus: 'http://p', none_of: 'up{host=\"${HOST}\"}'}\n");
  EXPECT_FALSE(ParseDescription(text, "f").ok());
  std::vector<std::string> warnings;
  const auto read = ParseDescription(text, "f", &warnings);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->without_fencing().reason(), "in ${JETTY_BASE}");
  EXPECT_THAT(warnings, testing::UnorderedElementsAre(StartsWith("f:8:"), StartsWith("f:9:")));
  EXPECT_FALSE(ParseDescription(absl::StrCat(kSevenLines, "nodes: ['${NODE}']\n"), "f", &warnings).ok());
}

TEST(YamlSyntaxTest, AnEscapedVariableIsLiteralAndIsWrittenBackEscaped) {
  for (const auto& [written, meant] : std::map<std::string, std::string>{
           {"a $${BASE} b $${HOME:-/}", "a ${BASE} b ${HOME:-/}"}, {"$$${A}", "$${A}"}, {"$$ $${x}", "$$ $${x}"}}) {
    const auto read =
        ParseDescription(absl::StrCat(kSevenLines, "without_fencing: {by: a, reason: '", written, "'}"), "f");
    ASSERT_TRUE(read.ok()) << read.status();
    EXPECT_EQ(read->without_fencing().reason(), meant);
    EXPECT_THAT(EmitDescription(*read), HasSubstr(written));
  }
  EXPECT_THAT(Read("without_fencing: {by: a, reason: '$${A} ${B}'}"), HasSubstr("\"${B}\" is an unrendered"));
}

TEST(YamlSyntaxTest, NoMergeOrEmptyListWidensAnAccessRule) {
  const std::string rule = "\nrules: [{<<: *limit, who: [alice], may: [deploy]}]";
  EXPECT_EQ(ReadAccess("x-a: &limit {clusters: [blue], may: [administer]}" + rule),
            ReadAccess("rules: [{who: [alice], may: [deploy], clusters: [blue]}]"));
  for (const char* limit : {"", "{}", "[]", "[blue]", "{clusters: []}", "{clusters: }", "{archives: []}",
                            "{labels: ''}", "{cluster: [blue]}", "{x-clusters: [blue]}"}) {
    EXPECT_THAT(ReadAccess(absl::StrCat("x-a: &limit ", limit, rule)), StartsWith("f:")) << limit;
  }
  for (const char* text :
       {"rules: []", "rules: [{who: [], may: [look]}]", "groups: []\nrules: [{who: [team], may: [look]}]"}) {
    EXPECT_THAT(ReadAccess(text), HasSubstr("must be a list with at least one item")) << text;
  }
  EXPECT_THAT(ReadAccess("x-a:\n  b: &limit {clusters: [blue]}\n  others: nothing" + rule),
              StartsWith("f:3:11: key \"x-a\": this value has no anchor"));
}

using Labels = std::map<std::string, int>;

Labels RandomLabels(std::mt19937& random) {
  Labels labels;
  for (int left = 1 + random() % 4; left > 0; --left) labels[absl::StrCat("k", random() % 6)] = random() % 1000;
  return labels;
}

std::string Entries(const Labels& labels) { return absl::StrJoin(labels, ", ", absl::PairFormatter(": ")); }

TEST(YamlSyntaxTest, RandomMergesPreferOwnKeysAndThenEarlierSources) {
  std::mt19937 random(1);
  for (int i = 0; i < 200; ++i) {
    const Labels own = RandomLabels(random), first = RandomLabels(random);
    const Labels nested = RandomLabels(random), last = RandomLabels(random);
    Labels expected;
    for (const Labels& source : {own, first, nested, last}) expected.insert(source.begin(), source.end());
    const std::string text = absl::StrCat("x-a: [&n {", Entries(nested), "}, &f {", Entries(first), ", <<: *n}, &l {",
                                          Entries(last), "}]\nlabels: {<<: [*f, *l], ", Entries(own), "}");
    ASSERT_EQ(Read(text), Read(absl::StrCat("labels: {", Entries(expected), "}"))) << text;
  }
}

TEST(YamlSyntaxTest, RandomSyntaxIsReadOrRefusedInOneLineWithAPosition) {
  const char* const pieces[] = {"&a ", "*a ", "<<: ", "\nx-a: ", "\nlabels: ", "{",       "}",       "[",
                                "]",   ", ",  "b: ",  "c",       "\n  ",       "\n---\n", "\n...\n", "{{ d }}"};
  const auto is_orderly = testing::AnyOf(StartsWith("apiVersion:"), testing::MatchesRegex("f:[0-9]+:[0-9]+: [^\n]+"));
  std::mt19937 random(1);
  for (int i = 0; i < 1000; ++i) {
    std::string text;
    for (int left = random() % 10; left > 0; --left) text += pieces[random() % std::size(pieces)];
    ASSERT_THAT(Read(text), is_orderly) << text;
  }
}

}  // namespace
}  // namespace jettyfleet
