// How a swap of volumes (volume_recovery.h) outlives a restore of the datastore. The fresh volume gets a generation,
// which its nodes and those of the old volume record beside the data. A claim waits while a node knows of a later
// generation for it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/json/json.h"

namespace skerry::api::volume_generation {

// An annotation of a PersistentVolume. Without it, the generation is zero.
inline constexpr const char* kGeneration = "skerry.io/volume-generation";
// An annotation of a PersistentVolume: the UID of its claim's first PersistentVolume. Only the nodes that may read one
// of the claim's volumes know it, and each snapshot of the datastore has it.
inline constexpr const char* kOrigin = "skerry.io/volume-origin";
// An annotation of a superseded PersistentVolume, "<volume name>/<node>". It gives the claim that volume instead.
inline constexpr const char* kUseVolume = "skerry.io/use-volume";
// An annotation of a Node: "<prefix><volume name>" has the value SavedVolume::text().
inline constexpr std::string_view kSaved = "swapped-volume.skerry.io/";
// It precedes the claim's UID in a claimRef, so that the volume stays Released until the server swaps it in.
inline constexpr std::string_view kReturnsTo = "returns-to-";
// A condition of a claim, and its reason.
inline constexpr const char* kSuperseded = "VolumeSuperseded";

struct SavedVolume {
  std::string name, claim_uid;
  int64_t generation = 0;
  std::string node{};   // The node that has the volume, if that is not the one that reports it.
  std::string proof{};  // See proof_for().

  // "<claim UID>/<generation>[.<proof>][/<node>]". Names that are not valid in Kubernetes are rejected.
  static std::optional<SavedVolume> parse(const std::string& name, std::string_view text);
  std::string text() const;
  bool operator==(const SavedVolume&) const = default;
};

int64_t generation_of(const Json& volume);
// kOrigin, or else the volume's own UID.
std::string origin_of(const Json& volume);
// Shows that a report that `node` has `saved` was written by somebody who knew the origin of `volume`.
std::string proof_for(const Json& volume, const SavedVolume& saved, const std::string& node);
// Whether the node has the local-path volume, or a copy of the synchronous one.
bool is_stored_on(const Json& volume, const std::string& node);
// The UID after kReturnsTo, or an empty string.
std::string returns_to(const Json& volume);
// It leaves out malformed entries.
std::vector<SavedVolume> saved_on(const Json& node);
// The newest of those that have replaced `volume` in its claim. Null if `volume` itself is the newest.
const SavedVolume* successor_of(const Json& volume, const std::vector<SavedVolume>& saved);

}  // namespace skerry::api::volume_generation
