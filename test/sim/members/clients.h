// Clients: those who write to, read from and listen to the members' stores, and record it all.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "../history.h"
#include "store/store/store.h"

namespace skerry::sim {

// By key: value and revision.
using Copy = std::map<std::string, std::pair<int64_t, int64_t>>;

class Clients {
 public:
  Clients();

  // All of these inside the process whose store it is.
  // Keeps `copy` as the registry keeps its own.
  void follow(store::Store& store, Copy& copy);
  // For ever.
  void use(store::Store& store);
  // One durable write without a condition. Whether it was acknowledged.
  bool put(store::Store& store);
  // All there is, after a barrier.
  Result<Copy> list(store::Store& store, bool fresh = true);

  bool resting = false;  // use() begins nothing
  // Fails the seed if the history is wrong.
  void judge() const;

 private:
  Call& begin(Call::Kind kind, std::string key = "");
  bool write(store::Store& store, Call& call, bool is_volatile = false);
  void get(store::Store& store, const std::string& key, bool fresh);
  void read_changes(store::Store& store);
  std::string some_key() const;

  const uint64_t keys_, large_one_in_;
  const Time pause_;
  std::deque<Call> history_;
  std::map<std::string, int64_t> known_;    // the revision last seen of each key, by anybody
  std::map<std::string, int64_t> lasting_;  // of each heartbeat's key: its last durable write
  int64_t values_ = 0;
  // Heartbeats are missed only where a new leader says so: else all listeners hear the same revision before each.
  std::map<int64_t, int64_t> before_;
};

}  // namespace skerry::sim
