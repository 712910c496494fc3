// What a rule of a plan does to its requests, in the terms of the table. Pure.
//
// Nodes call these to serve a rule, and the server calls them on the route to learn what will be left out. So whatever
// does not reach the table as it is written is in the route's status.
#pragma once

#include <functional>

#include "kube/api/ignored_fields.h"
#include "net/ingress/table.h"

namespace skerry::gateway {

// Of a rule or a backend. Null: it has none.
ingress::FiltersPtr filters_of(const api::FieldPlace& holder,
                               const std::function<ingress::TargetId(const Json&)>& target_of);
// Time-outs, retries and sessions. `identity` tells the rule from all others.
ingress::Policy policy_of(const api::FieldPlace& rule, const std::string& identity, bool grpc);

}  // namespace skerry::gateway
