// Server: stores the volume's record by compare-and-swap, as the API server does with its PersistentVolume.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/replication/messages.h"
#include "sim/volumes/world.h"

namespace skerry::volume_sim {

using Copy = replication::Copy;
using Record = replication::Record;

class Server {
 public:
  struct Stored {
    Record record;
    uint64_t resource_version;
  };
  explicit Server(World& world) : world_(world) {}

  const Record& record() const { return history_.back().record; }
  // The same, except after a rollback, until a node has restored the record.
  const Record& latest_record() const { return before_rollback_ ? *before_rollback_ : record(); }
  bool is_rolled_back() const { return before_rollback_.has_value(); }
  const std::vector<Stored>& history() const { return history_; }
  // An update is on its way that will be stored unless another comes first.
  bool expects_update() const { return updates_in_flight_.contains(history_.back().resource_version); }
  bool is_reachable_from(const Host& host) const { return is_up && host.reaches_server; }

  // A node's requests. An update that is not answered may still be stored, even much later.
  void get(const Host& host, const Lifetime& caller, std::function<void(std::optional<Stored>)> answer);
  void update(const Host& host, const Lifetime& caller, Stored change, std::function<void(bool)> answer);
  // A change by the server's own controller.
  void edit(const std::function<void(Record&)>& change);
  void roll_back_to(Record older);

  bool is_up = true, is_unreliable = false;
  // Selects updates that arrive long after their sender has stopped waiting for the answer.
  std::function<bool(const Record&)> arrives_late;
  uint64_t requests = 0;
  std::function<void()> on_change;

 private:
  Duration delay();
  void store(const std::string& author, Record record);

  World& world_;
  std::vector<Stored> history_{{{}, 0}};
  std::optional<Record> before_rollback_;
  std::multiset<uint64_t> updates_in_flight_;  // Their resource versions.
};

}  // namespace skerry::volume_sim
