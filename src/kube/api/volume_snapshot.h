// What the server and the nodes agree on about snapshots of built-in volumes (docs/workloads/volume-snapshots.md).
//
// Nodes do not read the snapshot API. The server puts a request into an annotation of the Node, which the node mirrors
// anyway, and the node answers in another. The server removes both when it has recorded the result.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kube/api/gvr.h"
#include "lib/json/json.h"

namespace skerry::api::volume_snapshot {

inline constexpr const char* kGroup = "snapshot.storage.k8s.io";
Gvr snapshots_gvr();
Gvr contents_gvr();
Gvr classes_gvr();

// Whether this provisioner or driver is one of Skerry's.
bool is_built_in(std::string_view driver);
// The built-in provisioner that made the PersistentVolume, or an empty string.
std::string driver_of(const Json& volume);

// Where a snapshot is. As text, "<node>:<path>", it is the snapshotHandle of a VolumeSnapshotContent.
struct Handle {
  std::string node, path;

  std::string text() const { return node + ":" + path; }
  // Accepts only a normalized path of the form "/.../snapshots/snapshot-<hex digits and dashes>".
  static std::optional<Handle> parse(std::string_view text);
};
// Below a node's directory for local-path volumes.
inline constexpr const char* kDirectory = "/snapshots";

// An annotation of a PersistentVolume: the handle of the snapshot with which its node fills it before its first use.
inline constexpr const char* kSource = "skerry.io/source-snapshot";

// Prefixes of a Node's annotations, which end with the UID of a VolumeSnapshotContent. The values are JSON objects.
//
//   request  action, handle, and for kTake: volume (name), uid, path (of a local-path volume), bytes, freezeMs
//   answer   action, and once there is a result: done or error. A snapshot that exists has takenNs and bytes.
inline constexpr std::string_view kRequest = "request.snapshots.skerry.io/", kAnswer = "answer.snapshots.skerry.io/";
inline constexpr const char *kTake = "take", *kCheck = "check", *kDelete = "delete";
// The object in such an annotation. Null if there is none.
Json message_of(const Json& node, std::string_view prefix, const std::string& id);

// What a claim's dataSourceRef or dataSource names.
struct Reference {
  enum class Kind { kNone, kSnapshot, kClaim, kOther };
  Kind kind = Kind::kNone;
  std::string name{}, ns{};  // The namespace is empty unless the reference has one.

  bool is_snapshot_or_claim() const { return kind == Kind::kSnapshot || kind == Kind::kClaim; }
};
// kNone also for a claim that `skerry backup restore` fills: the backup takes the place of its source.
Reference data_source_of(const Json& claim);

}  // namespace skerry::api::volume_snapshot
