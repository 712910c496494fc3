// What server and nodes agree on about volumes of the class local-path (docs/workloads/storage.md).
//
// The server only writes objects. A node makes a volume when a pod first needs it. It learns of one to delete from an
// annotation of its Node, which it mirrors anyway; it then reads the PersistentVolume, and believes only that.
#pragma once

#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::api::local_path {

inline constexpr const char* kProvisioner = "rancher.io/local-path";  // as classes that were written for k3s name it

// Annotations. Of a Node: where it keeps new volumes. Of a volume: its node. Of a claim, for people: "node:path".
inline constexpr const char* kRoot = "skerry.io/local-path";
inline constexpr const char* kNode = "skerry.io/local-path-node";
inline constexpr const char* kData = "skerry.io/data";
// On a volume: the UID of the claim that has been given kData.
inline constexpr const char* kDataShownOn = "skerry.io/data-shown-on";
// Of a Node, with a volume's name behind it. The server says kDue, the node answers kDone.
inline constexpr std::string_view kReclaim = "reclaim.skerry.io/";
inline constexpr const char *kDue = "due", *kDone = "done";

// Empty for a volume that this provisioner did not make.
std::string node_of(const Json& volume);
// Its claim is gone, and its policy says that the data goes with it.
bool is_to_be_deleted(const Json& volume);

}  // namespace skerry::api::local_path
