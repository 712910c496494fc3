// Bells: which watchers hear of a change. One that waits stands under the one thing that narrows most what it wants (an
// object's name, the value of a selectable field, a namespace), and is not woken for anything else.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "control/registry/watch_hub.h"
#include "lib/base/thread.h"

namespace skerry::registry {

// A watcher's own. It rings once after it was armed.
class Bell {
 public:
  Bell(const WatchFilter& filter, std::function<void()> wake);
  Bell(const Bell&) = delete;

  // Before it is first armed: it stays armed through these.
  void pass_over(std::function<bool(const Event&)> these) { passes_over_ = std::move(these); }
  void arm() { armed_.store(true); }
  // The revision up to which the watcher has nothing left to read. `applied`: the registry's revision, read before.
  int64_t quiet_until(int64_t applied) const { return armed_.load() ? applied : quiet_until_.load(); }
  // It stands under a name or a field's value, so most changes of the collection are not for it.
  bool is_narrow() const { return is_narrow_; }

 private:
  friend class Bells;
  void ring(const Event& event);
  void ring(int64_t revision);

  const std::function<void()> wake_;
  std::function<bool(const Event&)> passes_over_;
  std::string place_;
  int column_ = -1;  // where the place is a selectable field's value
  std::atomic<bool> armed_{false};
  std::atomic<int64_t> quiet_until_{0};
  bool is_narrow_ = false;
  // Of a narrow one, guarded by the mutex of Bells: the revisions that concern it since it rang, without gaps. While
  // `is_noting_`, there are no others.
  bool is_noting_ = false;
  std::vector<int64_t> noted_;
};

class Bells {
 public:
  void add(Bell* bell);
  // When it returns, the bell is not ringing and never will.
  void remove(Bell* bell);
  // By one thread, in order of revision, when the change can be read.
  void ring(const Event& event);
  // Whatever they wait for. `applied`: the registry's revision, read before. Any thread.
  void ring_all(int64_t applied);
  // Bell::quiet_until() for a watcher that has read up to `cursor`. A narrow one also skips what lies between the
  // changes that concern it, for up to kMostNoted of them, so its work does not grow with the writes of other objects.
  int64_t quiet_until(Bell& bell, int64_t cursor, int64_t applied);
  static constexpr size_t kMostNoted = 512;
  // How many watchers look at every change.
  size_t broad_count() const { return broad_count_; }

 private:
  void ring_at(std::string_view place, const Event& event);

  std::atomic<size_t> broad_count_{0};
  Mutex mutex_;  // guards all below
  std::map<std::string, std::vector<Bell*>, std::less<>> places_;
  std::vector<size_t> by_column_;  // how many stand under a value of that field
};

}  // namespace skerry::registry
