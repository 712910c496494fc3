// The rules of the LimitRanger plugin, for those who must know whether it would admit a pod.
#pragma once

#include <vector>

#include "kube/api/object.h"
#include "lib/base/result.h"

namespace skerry::admission {

// Gives containers the requests and limits that they lack.
void apply_limit_defaults(const std::vector<api::ObjectPtr>& ranges, Json& pod);
// Forbidden, with the rules that the pod or one of its containers breaks.
Status check_limit_ranges(const std::vector<api::ObjectPtr>& ranges, const Json& pod);

}  // namespace skerry::admission
