// How Rollouts divide the requests of an HTTPRoute or GRPCRoute between their stable and canary Services. Pure.
//
// A split changes only the rules that name both Services, so several Rollouts can share a route. A Rollout is
// identified by its "namespace/name", and its Services are in that namespace.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "lib/json/json.h"

namespace skerry::route_split {

// On a route: its splits as a JSON object, by Rollout.
inline constexpr char kAnnotation[] = "skerry.io/traffic-splits";

struct Split {
  std::string stable, canary;          // The names of the Services.
  int64_t weight = 0, total = 100;     // The canary gets `weight`, and the stable Service the rest of `total`.
  Json headers{};                      // Header matches. A request that fits all of them goes to the canary.
  std::string label{}, label_value{};  // The route has this label while the weight is not zero.
};

// Skips entries that are malformed or larger than 16 KiB, because anyone who can write the route can write them.
std::map<std::string, Split> splits_of(const Json& route);

// Whether any rule names both Services.
bool can_split(const Json& route, const std::string& rollout, const Split& split);

// Whether the route has a rule for the split's header route. It has none if the rules would exceed the limit, or if
// every match already tests one of the headers.
bool has_header_rule(const Json& route, const std::string& rollout, const Split& split);

// Whether a rule of `other` that the split does not change has the same match as a rule of `route` that it changes.
bool shares_match(const Json& route, const Json& other, const std::string& rollout, const Split& split);

// Records and applies a Rollout's split. Without one, the stable Service gets all of its requests back.
void set_split(Json& route, const std::string& rollout, const std::optional<Split>& split);

// Applies the splits that are recorded in a live route to the rules of its manifest. Removes the annotation from
// the manifest, because only Rollouts may set it.
void keep_splits(Json& manifest, const Json& live);

}  // namespace skerry::route_split
