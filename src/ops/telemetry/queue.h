// Queue: the bounded disk queue of all telemetry. Thread-safe; calls wait for the disk.
//
// Each signal has files SIGNAL-NUMBER (segment.h), which are only appended to, and never after a restart. state.json
// has the read positions, the counts and the marks. It never refers to records that are not durable, so a power cut
// can repeat records but skips none.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "lib/base/result.h"
#include "lib/base/thread.h"
#include "lib/json/json.h"
#include "lib/os/fd.h"
#include "ops/telemetry/signal.h"

namespace skerry::telemetry {

// In items, since the queue was created.
struct Counts {
  uint64_t queued = 0, sent = 0, refused = 0, dropped = 0;
};

// The oldest records of a signal.
struct Batch {
  Signal signal = Signal::kLogs;
  std::string frames{};
  uint64_t items = 0, records = 0;
  uint64_t segment = 0, end = 0;
};

class Queue {
 public:
  Queue(std::string directory, uint64_t max_bytes);

  // To make room, it drops the oldest file of the signal that takes the most, and alerts last. A message that it fails
  // to take is not counted.
  Status push(Signal signal, const Message& message);
  void count_dropped(Signal signal, uint64_t items, const std::string& why);
  // Makes what was pushed durable.
  Status sync();

  // At least one record if there is one, and more while they hold at most `plain_bytes`. One thread reads a signal.
  Batch peek(Signal signal, size_t plain_bytes);
  // Removes the batch, of whose items the backend has refused some.
  void pop(const Batch& batch, uint64_t refused);

  // How far a source has been read. A mark is stored only together with what was pushed before it.
  Json mark(const std::string& source);
  void set_mark(const std::string& source, Json mark);
  // Syncs, and stores the state if that has changed.
  Status checkpoint();

  Counts counts(Signal signal);
  uint64_t waiting_bytes(Signal signal);
  // Why items were dropped since the last call. Empty if none were.
  std::string take_drop_cause();

 private:
  struct Lane {
    std::map<uint64_t, uint64_t> segments{};  // sizes by number
    uint64_t last_number = 0;
    uint64_t offset = 0;  // in the first segment
    os::Fd tail{};        // the last segment, if this process writes it
    bool is_unsynced = false;
    Counts counts{};
    uint64_t bytes() const;
  };

  std::string path_of(Signal signal, uint64_t number) const;
  Status append(Signal signal, const std::string& record);
  Status sync_lanes();
  Status store_state();
  void make_room(uint64_t bytes);
  void remove_first(Signal signal);
  void drop(Signal signal, uint64_t items, const std::string& why);

  const std::string directory_;
  const uint64_t max_bytes_;

  Mutex mutex_;  // guards all below
  PerSignal<Lane> lanes_;
  Json marks_ = Json::object();
  bool has_changed_ = false;
  std::string drop_cause_;
};

}  // namespace skerry::telemetry
