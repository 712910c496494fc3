// What a rule of a plan does to its requests, in the terms of the table. Pure.
#pragma once

#include <functional>

#include "ingress/table.h"
#include "json/json.h"

namespace skerry::gateway {

// Of a rule or a backend. Null: it has none.
ingress::FiltersPtr filters_of(const Json& holder, const std::function<ingress::TargetId(const Json&)>& target_of);
// Time-outs, retries and sessions. `identity` tells the rule from all others.
ingress::Policy policy_of(const Json& rule, const std::string& identity, bool grpc);

}  // namespace skerry::gateway
