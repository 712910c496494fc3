// Finding: why a commit would break a site, or what somebody should know before it is merged.
#pragma once

#include <string>

namespace skerry::fleet {

struct Finding {
  std::string check{};  // render, schema, immutable, prune, capacity, quota, policy, api, waves, unchecked
  std::string message{};
  bool breaks = true;
  std::string application{}, object{};
};

}  // namespace skerry::fleet
