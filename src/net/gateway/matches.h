// One match of an HTTPRoute or GRPCRoute, as a route of the table. The server reads it to find faults, nodes to use it.
#pragma once

#include <array>

#include "lib/json/json.h"
#include "net/ingress/table.h"

namespace skerry::gateway {

struct Match {
  ingress::Route route{};        // its path and conditions
  std::array<size_t, 5> rank{};  // the higher goes first
  size_t pattern_steps = 0;
};

Result<Match> read_match(const Json& match, bool grpc);
const Json& matches_of(const Json& rule);  // without any: one that fits all
// Where a filter of that type has its settings. Null: Skerry has no such filter.
const char* field_of_filter(std::string_view type);

}  // namespace skerry::gateway
