// HandshakeQueue: the order in which TLS handshakes take their steps. It does no I/O and is not thread-safe.
//
// Groups of clients take turns. A handshake holds about 45 KB from its first step to its last, so few are kept in that
// state: those that have begun go first, and a group whose clients lag behind has to wait before it begins more.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/clock.h"

namespace skerry::http {

class HandshakeQueue {
 public:
  // A group begins no handshake while `size` of those that it began within `time` are unfinished. Distant clients
  // behind one address still get 640 handshakes a second, and 256 if they never answer. No other group is slowed.
  struct Window {
    size_t size;
    milliseconds time;
  };
  static constexpr Window kShortWindow{32, milliseconds(50)}, kLongWindow{256, milliseconds(1000)};
  // After so many steps of handshakes that have begun, a new one gets a turn.
  static constexpr int kLaterStepsInARow = 4;

  // One handshake. Once pushed, it has to be removed before it is destroyed.
  class Entry {
   private:
    friend class HandshakeQueue;
    std::string group_;
    uint64_t number_ = 0;  // 0: it is not queued
    bool begun_ = false;
    MonoTime begun_at_{};
  };

  // Its next step can be taken. Does nothing if it is queued already. Only the first `group` of an entry counts.
  void push(Entry& entry, const std::string& group);
  // Whose step is next, or null.
  Entry* pop(MonoTime now);
  // The handshake has ended, in whichever way.
  void remove(Entry& entry);

  bool empty() const { return first_steps_.waiting.empty() && later_steps_.waiting.empty(); }
  // After pop() has returned null: when a window opens by itself, or MonoTime::max() if none is waited for.
  MonoTime next_opening() const { return next_opening_; }

 private:
  struct Steps {
    std::map<std::pair<std::string, uint64_t>, Entry*> waiting;  // by group and arrival
    std::string served_last;
  };
  Entry* pop_first_step(MonoTime now);
  Entry* pop_later_step();
  bool has_open_window(const std::string& group, MonoTime now);
  Steps& steps_of(const Entry& entry) { return entry.begun_ ? later_steps_ : first_steps_; }

  Steps first_steps_, later_steps_;
  std::map<std::string, std::vector<Entry*>> unfinished_;  // by group, as many as a window holds, oldest first
  uint64_t pushed_ = 0;
  int later_steps_in_a_row_ = 0;
  MonoTime next_opening_ = MonoTime::max();
};

}  // namespace skerry::http
