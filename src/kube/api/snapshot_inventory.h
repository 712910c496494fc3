// Which volume snapshots (volume_snapshot.h) a node has on its disk.
#pragma once

#include <string>
#include <string_view>

namespace skerry::api::volume_snapshot {

// An annotation of a Node: the inventory_id() of each of its snapshots, separated by commas, or kTooManyToList.
inline constexpr const char* kInventory = "skerry.io/snapshots";
inline constexpr const char* kTooManyToList = "*";

// The end of a snapshot's path, which is random.
inline std::string inventory_id(std::string_view path) {
  constexpr size_t kLength = 8;
  return std::string(path.substr(path.size() < kLength ? 0 : path.size() - kLength));
}

}  // namespace skerry::api::volume_snapshot
