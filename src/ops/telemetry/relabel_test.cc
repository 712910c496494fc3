#include "ops/telemetry/relabel.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

namespace skerry::telemetry {
namespace {

TEST_CASE("telemetry relabel: each action does what Prometheus documents") {
  const Labels given{{"a", "x:80"}, {"meta_b", "Yy"}};
  const auto with = [&](Labels more) {
    more.insert(given.begin(), given.end());
    return std::optional(more);
  };
  const std::vector<std::pair<const char*, std::optional<Labels>>> cases{
      {"{sourceLabels: [a, none, meta_b], targetLabel: t}", with({{"t", "x:80;;Yy"}})},
      {"{sourceLabels: [a], regex: '(?P<host>.+):(.+)', replacement: '${2}_$host$$ $2_', targetLabel: t}",
       with({{"t", "80_x$ "}})},
      {"{sourceLabels: [a], regex: x, targetLabel: t, replacement: unanchored}", given},
      {"{targetLabel: a, replacement: ''}", Labels{{"meta_b", "Yy"}}},
      {"{action: Keep, sourceLabels: [a], regex: 'y|x.*'}", given},
      {"{action: drop, sourceLabels: [a], regex: 'x.*'}", std::nullopt},
      {"{action: keepequal, sourceLabels: [a], targetLabel: meta_b}", std::nullopt},
      {"{action: dropequal, sourceLabels: [a], targetLabel: meta_b}", given},
      {"{action: labelmap, regex: 'meta_(.+)'}", with({{"b", "Yy"}})},
      {"{action: labeldrop, regex: 'meta_.+'}", Labels{{"a", "x:80"}}},
      {"{action: labelkeep, regex: 'meta_.+'}", Labels{{"meta_b", "Yy"}}},
      {"{action: lowercase, sourceLabels: [meta_b], targetLabel: t}", with({{"t", "yy"}})},
      {"{action: uppercase, sourceLabels: [meta_b], targetLabel: t}", with({{"t", "YY"}})},
      {"{action: hashmod, sourceLabels: [a], modulus: 1000, targetLabel: t}", with({{"t", "232"}})}};
  for (const auto& [rule, expected] : cases) {
    const std::string shown = rule;
    INFO(shown);
    Labels labels = given;
    const bool is_kept = Relabeler::parse(Json::array({*json::parse_yaml(rule)}), "r")->apply(labels);
    CHECK((is_kept ? std::optional(labels) : std::nullopt) == expected);
  }
}

TEST_CASE("telemetry relabel: a bad rule is refused by its field") {
  for (const auto& [rule, field] : Labels{{"{action: explode}", "r[0].action"},
                                          {"{regex: '(', targetLabel: t}", "r[0].regex"},
                                          {"{action: drop, regex: 5432}", "r[0].regex"},
                                          {"{targetLabel: a.b}", "r[0].targetLabel"},
                                          {"{action: hashmod, targetLabel: t}", "r[0].modulus"}})
    CHECK(Relabeler::parse(Json::array({*json::parse_yaml(rule)}), "r").error().message.starts_with(field));
}

}  // namespace
}  // namespace skerry::telemetry
