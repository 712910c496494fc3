// What the spec of a Rollout says. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "delivery/rollouts/kinds.h"

namespace skerry::rollouts {

// strategy.canary or strategy.blueGreen.
const Json& strategy_of(const Json& spec);
inline bool is_canary(const Json& spec) { return json::find(spec, {"strategy", "canary"}).is_object(); }
// The weight that is all requests.
inline int64_t whole_weight(const Json& canary) {
  return json::integer(canary, {"trafficRouting", "maxTrafficWeight"}, 100);
}
std::vector<std::string> services_of(const Json& spec);
std::vector<std::string> stable_ingresses_of(const Json& spec);

// Invalid where it contradicts itself or asks for what is not supported. That of a workloadRef is its template.
Status check_spec(const Json& spec);

// What the canary gets of the requests.
struct Route {
  int64_t weight = 0;
  Json header{}, mirror{};  // the steps' setHeaderRoute and setMirrorRoute; null: none
};

// What the steps up to and with `index` have set.
struct Stage {
  Route route{};
  Json scale{};  // setCanaryScale; null: as the weight
};
Stage stage_at(const Json& canary, size_t index);

// The regular expression for all of a text that {exact, prefix or regex} matches; `any` where none is given.
std::string pattern_of(const Json& match, const std::string& any = ".*");
// The one for "METHOD PATH" of the requests that a setMirrorRoute means.
std::string mirror_pattern(const Json& mirror);

}  // namespace skerry::rollouts
