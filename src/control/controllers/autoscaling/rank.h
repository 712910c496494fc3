// Which of several autoscalers of one kind acts on a workload that they all name.
#pragma once

#include <string>
#include <utility>

#include "lib/json/json.h"

namespace skerry::controllers {

// The one with the lowest rank does.
inline std::pair<std::string, std::string> rank_of(const Json& autoscaler) {
  return {json::str(autoscaler, {"metadata", "creationTimestamp"}), json::str(autoscaler, {"metadata", "name"})};
}

}  // namespace skerry::controllers
