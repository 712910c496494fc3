// Whether a namespace and its nodes have the capacity for fresh volumes beside the present ones. Pure.
#pragma once

#include <string>

#include "lib/json/json.h"

namespace skerry::backup {

// All are lists.
struct SwapCapacity {
  Json swapped{};           // The claims that are to get a fresh volume.
  Json claims{}, quotas{};  // Of the namespace.
  Json retained{};          // The PersistentVolumes that earlier restores have replaced in it.
  Json nodes{};
  Json saved{};  // `volumes` of the backup.json.

  // What is lacking, or an empty text. Retained volumes count as used, so that restores cannot evade a quota.
  std::string shortage() const;
};

}  // namespace skerry::backup
