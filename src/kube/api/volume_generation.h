// How a swap of volumes (volume_recovery.h) outlives a restore of the datastore. The fresh volume gets a generation,
// and its nodes save its PersistentVolume beside the data. A claim waits while a node has a later generation for it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/json/json.h"

namespace skerry::api::volume_generation {

// An annotation of a PersistentVolume. Without it, the generation is zero.
inline constexpr const char* kGeneration = "skerry.io/volume-generation";
// An annotation of a Node: "<prefix><volume name>" has the value "<claim UID>/<generation>".
inline constexpr std::string_view kSaved = "swapped-volume.skerry.io/";
// Below a node's storage directory. It has a file "<volume name>.json" for each saved PersistentVolume.
inline constexpr const char* kDirectory = "/swapped/";
// It precedes the claim's UID in a saved claimRef, so that the volume stays Released until the server swaps it in.
inline constexpr std::string_view kReturnsTo = "returns-to-";
// A condition of a claim, and its reason.
inline constexpr const char* kSuperseded = "VolumeSuperseded";

struct SavedVolume {
  std::string name, claim_uid;
  int64_t generation = 0;
  bool operator==(const SavedVolume&) const = default;
};

int64_t generation_of(const Json& volume);
// The UID after kReturnsTo, or an empty string.
std::string returns_to(const Json& volume);
// It leaves out malformed entries.
std::vector<SavedVolume> saved_on(const Json& node);
// The newest of those that have replaced `volume` in its claim. Null if `volume` itself is the newest.
const SavedVolume* successor_of(const Json& volume, const std::vector<SavedVolume>& saved);

}  // namespace skerry::api::volume_generation
