// What changed lately in a collection (EventRing), and what a watcher sees of it (WatchStream). A watcher costs no
// thread.
//
// A watcher is a cursor (the revision it has seen) and a wake-up function. Each collection keeps a bounded ring of its
// last events; a watcher whose cursor has fallen off it is served from the store's log, and gets Expired where that is
// compacted or does not know (volatile writes).
//
// The lock is the collection's (control/registry/collection.h); who is woken by what: control/registry/bells.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/object.h"
#include "kube/api/request.h"
#include "kube/api/selector.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::registry {

// One change of one object. `before` null: created; `after` null: deleted, then `last` is the final state, carrying
// the revision of the deletion.
struct Event {
  int64_t revision = 0;
  bool is_volatile = false;
  MonoTime at;
  api::ObjectPtr before;
  api::ObjectPtr after;
  api::ObjectPtr last;

  const api::Object& object() const { return after ? *after : *last; }
  size_t bytes() const;
};

class ListSnapshot;

// WatchStream::next() returns this much of the initial objects at a time, plus one object.
inline constexpr size_t kInitialBatchBytes = 256 << 10;

struct HubOptions {
  size_t max_events = 4096;    // per collection
  size_t max_bytes = 4 << 20;  // per collection, previous objects counted
  std::chrono::nanoseconds max_age = std::chrono::minutes(5);
};

// What a list or a watcher wants to see of a collection.
struct WatchFilter {
  std::string ns;    // empty: all
  std::string name;  // empty: all
  api::LabelSelector labels = {};
  api::FieldSelector fields = {};

  bool matches(const api::Object& object) const;
  // More than a namespace.
  bool selects() const { return !name.empty() || !labels.empty() || !fields.empty(); }
  // matches() has to parse the object, as it asks for what its header does not say.
  bool takes_time() const;
};

// A running watch, for whoever writes to the connection. Not thread-safe itself: one caller at a time. Destroying it
// ends it; afterwards `wake` is not running and never will (so do not destroy it while holding a lock that wake takes).
class WatchStream {
 public:
  virtual ~WatchStream() = default;
  // The next events, at most about `max`. Empty: there are none now; `wake` will be called once when there are (or
  // spuriously). A call does little work: where much has to be passed over, it calls `wake` itself and gives none.
  // Error (Expired): the watch is over; send it as an ERROR event and close.
  virtual Result<std::vector<api::WatchEvent>> next(size_t max = 100) = 0;
  // A BOOKMARK event with the revision up to which next() has delivered everything; nothing while initial objects are
  // still to come. To be sent only if the caller asked for bookmarks (next() itself adds the one that ends the initial
  // events).
  virtual std::optional<api::WatchEvent> bookmark() = 0;
  // Before the first next(): changes for which this says true wake nobody, and may be left out. It is asked on the
  // store's thread, after the observers of Moment::kFirst, and has to be quick.
  virtual void pass_over(std::function<bool(const Event&)>) {}
  // The objects that the watch begins with. Null if there are none, or once next() has returned all of them.
  virtual std::shared_ptr<const ListSnapshot> initial_objects() const { return nullptr; }
};

// The ring of one collection. Guarded by the collection's lock (control/registry/collection.h).
class EventRing {
 public:
  explicit EventRing(const HubOptions& options) : options_(options) {}

  // The limits of size grow by their own value for every kWatchersPerLimit, up to ten times. Many watchers take longer
  // to serve, and could never catch up if each of them read the log.
  static constexpr size_t kWatchersPerLimit = 500;
  void append(Event event, size_t watchers);
  // Drops what is older than max_age at `now`.
  void expire(MonoTime now);
  // Events after `revision`, oldest first, at most `max`. The caller has checked covers().
  void read(int64_t revision, size_t max, std::vector<Event>& out) const;
  // All events after `revision` are here.
  bool covers(int64_t revision) const { return revision >= dropped_; }
  // The last revision of a volatile event that is no longer here: the store's log cannot replace it.
  int64_t dropped_volatile() const { return dropped_volatile_; }
  int64_t dropped() const { return dropped_; }
  // Before anything was appended: events up to `revision` are not here, and if `has_volatile` not all are in the log.
  void start_at(int64_t revision, bool has_volatile) {
    dropped_ = revision;
    if (has_volatile) dropped_volatile_ = revision;
  }
  void clear() {
    while (!events_.empty()) drop_front();
  }
  const std::deque<Event>& events() const { return events_; }

 private:
  void drop_front();

  const HubOptions& options_;
  std::deque<Event> events_;
  size_t bytes_ = 0;
  int64_t dropped_ = 0;
  int64_t dropped_volatile_ = 0;
};

}  // namespace skerry::registry
