// Which pods do not wait for cheap hours or a new budget (lib/base/uplink_allowance.h).
#pragma once

#include "lib/json/json.h"

namespace skerry::agent {

// Anybody who may make a pod may say so: his pod could use the uplink as it likes anyway.
inline bool is_urgent(const Json& pod) {
  return json::str(pod, {"metadata", "annotations", "skerry.io/urgent"}) == "true" ||
         json::str(pod, {"spec", "priorityClassName"}).starts_with("system-");
}

}  // namespace skerry::agent
