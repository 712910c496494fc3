// NodeState holds the small values that a node must remember across restarts and that the API server cannot give back,
// such as unsent pod statuses and device allocations. Every key belongs to a key space in state_keys.h.
//
// It shares one MirrorStore with the Mirror, so the writes of both are committed in the same transactions: a write is
// never on disk without all the writes before it. A write can be read back at once. If the disk is full, it stays in
// memory and is retried, and only sync() reports the failure.
//
// All methods are thread-safe and call no handlers, so callers may hold their own locks.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/result.h"
#include "node/sync/state_keys.h"

namespace skerry::agent {

class MirrorStore;

class NodeState {
 public:
  using Entries = std::vector<std::pair<std::string, std::string>>;

  // The MirrorStore table that holds the entries. The name is part of the file format.
  static constexpr const char* kTable = "note";

  explicit NodeState(MirrorStore& store) : store_(store) {}
  NodeState(const NodeState&) = delete;
  NodeState& operator=(const NodeState&) = delete;

  // Returns nothing if the key is absent or its value is corrupt.
  Result<std::optional<std::string>> read(const std::string& key) const;
  // Like read(), but also returns nothing if the read fails. Use it only where that does no harm, or while the node
  // starts, when a failed read stops the start (MirrorStore::begin_loading).
  std::optional<std::string> get(const std::string& key) const;
  // Commits pending writes, then returns the committed entries whose key starts with `prefix`, sorted by their full
  // key. Like get(), it omits what it cannot read.
  Entries list(const std::string& prefix) const;

  // Sets the key, or erases it if `value` is nullopt. The write is committed within 200 ms.
  void put(const std::string& key, std::optional<std::string> value);
  void erase(const std::string& key) { put(key, std::nullopt); }
  // Like put(), but waits up to five minutes for another commit to join. This spares flash storage, and suits values
  // whose loss does no harm.
  void put_deferred(const std::string& key, std::optional<std::string> value);

  // Commits pending writes, so that they survive a crash of the process. It rarely waits for the disk.
  void flush();
  // Commits pending writes and waits until they would survive a power failure.
  Status sync();
  // Schedules a sync() in half a second and returns at once.
  void sync_soon();

 private:
  MirrorStore& store_;
};

}  // namespace skerry::agent
