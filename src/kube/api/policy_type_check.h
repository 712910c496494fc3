// What is wrong with the expressions of a ValidatingAdmissionPolicy, once the kinds are known that it is for.
#pragma once

#include "kube/api/catalog.h"
#include "lib/json/json.h"

namespace skerry::api {

// status.typeChecking: {} or {expressionWarnings}. Nothing here changes what the policy does.
Json check_policy_types(const Json& policy, const Catalog& catalog);

}  // namespace skerry::api
