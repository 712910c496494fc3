// Which local-path volumes a node has. It reports that on its Node, because it may write only to the claims of its
// pods.
#pragma once

#include <string>
#include <string_view>

#include "kube/api/pod.h"

namespace skerry::api::volume_inventory {

// Annotations of a Node. The first two are lists of id_of(), separated by commas.
inline constexpr const char* kPresent = "skerry.io/volumes-present";
inline constexpr const char* kAbsent = "skerry.io/volumes-absent";
// The node does not remember the volumes that it had before this time. Unset if kPresent is incomplete.
inline constexpr const char* kSince = "skerry.io/volumes-since";

// A condition of a claim, which the server sets, and its reasons.
inline constexpr const char* kMissing = "VolumeMissing";
inline constexpr const char* kNoPeerCopy = "NoPeerCopy";
inline constexpr const char* kPeerCopyPossible = "PeerCopyPossible";

// `name` is that of a PersistentVolume or of its directory, and begins with "pvc-".
inline std::string id_of(std::string_view name) { return std::string(name.substr(4, 8)); }

// Filling such a volume again would replace the copies on its node's backup peers, which may be newer.
inline bool may_be_on_peers(const Json& claim) {
  return json::str(find_condition(claim, kMissing), "reason") == kPeerCopyPossible;
}

}  // namespace skerry::api::volume_inventory
