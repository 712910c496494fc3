// What the server and the nodes agree on about synchronously replicated volumes
// (docs/workloads/synchronous-volumes.md; the protocol is in node/replication/README.md).
//
// Each volume has one Record, in an annotation of its PersistentVolume. Every change replaces the whole record, raises
// its version by one and is conditional on the PersistentVolume's resourceVersion, so the cluster's consensus puts all
// changes in one order. The server decides which nodes have a copy. The copies decide the rest among themselves.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api::replication {

// The provisioner of the class, and spec.csi.driver of its volumes. No CSI plugin is involved.
inline constexpr const char* kDriver = "synchronous.skerry.io";
inline constexpr const char* kClass = "synchronous";
// The annotation of a PersistentVolume that holds the record.
inline constexpr const char* kRecord = "skerry.io/replication";
// An annotation of a Node, with the value "true". The node sets it if its host can hold and mount a copy.
inline constexpr const char* kCapable = "skerry.io/synchronous-volumes";
// The prefix of a Node's annotations "<prefix><volume name>": "true". The server keeps one for each record that names
// the node, which then watches that PersistentVolume.
inline constexpr std::string_view kHasCopy = "copy.skerry.io/";

inline constexpr int64_t kLargestVolume = int64_t{4} << 40;
// A record may name more than three copies while some are being replaced.
inline constexpr size_t kMostCopiesInRecord = 16;

struct Copy {
  std::string node;
  // The node fills in these two. The ID is the SHA-256 of the copy's public key, so an erased copy gets another.
  std::string id{}, address{};
  bool in_sync = false;   // It has every write that was flushed. Only such a copy may become the primary.
  bool syncing = false;   // It is catching up.
  bool removing = false;  // Set by the server: the node deletes the data and then this entry.
  std::string problem{};  // Why the node cannot use its copy, such as a full disk.

  bool operator==(const Copy&) const = default;
};

struct Record {
  int64_t version = 0;
  // Rises whenever `primary` changes. A copy that has seen a term rejects the primaries of all earlier terms.
  int64_t term = 0;
  // Changes when a copy that was not in sync is declared to be. The others are then compared with it in full.
  int64_t lineage = 0;
  std::string primary{};   // A node with a copy that is in sync, or empty.
  bool attached = false;   // The primary has the volume mounted. If not, any copy that is in sync may take over.
  bool formatted = false;  // It has a file system. From then on, at least one copy is in sync.
  std::vector<Copy> copies{};

  bool operator==(const Record&) const = default;
  const Copy* find(std::string_view node) const;
  Copy* find(std::string_view node);
  bool is_in_sync(std::string_view node) const;
  size_t count_in_sync() const;
  // Begins a term without a primary, which fences the present one.
  void revoke_primary();
};

Json to_json(const Record& record);
// Invalid if a field has the wrong type or the record contradicts itself. Unknown fields are ignored.
Result<Record> from_json(const Json& value);

// Whether this provisioner made the PersistentVolume.
bool is_synchronous(const Json& volume);
Result<Record> record_of(const Json& volume);
void set_record(Json& volume, const Record& record);

}  // namespace skerry::api::replication
