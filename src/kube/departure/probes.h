// How a server finds out which machines work now.
#pragma once

#include <functional>
#include <string>

#include "lib/json/json.h"

namespace skerry::departure {

// Both functions block until they have evidence that is newer than the call.
struct Probes {
  std::function<Json()> members{};  // Returns the list of `skerry member list`. It is empty without Raft.
  std::function<bool(const std::string& node)> responds{};
};

}  // namespace skerry::departure
