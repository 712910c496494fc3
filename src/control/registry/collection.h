// Collection: the objects of one stored resource in memory, sorted, with their latest events and watchers.
//
// Threads: pack(), make(), change(), apply() and load() by the store's applying thread; all else by anyone. Readers
// share the lock only to copy pointers.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "control/registry/bells.h"
#include "control/registry/encoding.h"
#include "control/registry/field_index.h"
#include "control/registry/object_packer.h"
#include "control/registry/strategy.h"
#include "control/registry/watch_hub.h"
#include "kube/api/object.h"
#include "lib/base/clock.h"
#include "lib/base/shared_lock.h"
#include "store/store/store.h"

namespace skerry::registry {

class Collection {
 public:
  // `name`: "deployments.apps". `has_volatile`: heartbeats are written to it.
  Collection(std::string name, Selectable selectable, const HubOptions& hub, bool has_volatile);

  const std::string& name() const { return name_; }
  Selectable selectable() const { return selectable_; }
  // Whether Registry::observe() was called for it.
  bool is_observed() const { return is_observed_; }
  void note_observed() { is_observed_ = true; }
  bool has_volatile() const { return has_volatile_; }
  const Strategy& strategy() const { return strategy_; }
  std::string prefix() const { return "/registry/" + name_ + "/"; }
  std::string store_key(std::string_view key) const { return prefix().append(key); }

  // An object from a value of the store. Null if the value is damaged.
  api::ObjectPtr decode(const Bytes& stored, int64_t revision) const;

  // Loading, before anyone else uses it.
  void load(std::string key, const api::Object& object);
  void start_at(int64_t revision);

  // An object in the form in which it stays in memory.
  api::ObjectPtr pack(api::Meta meta, std::string text);
  api::ObjectPtr make(const Encoded& encoded, int64_t revision);
  // What a write changes here. Null `after`: deleted; then `before` and `last` are null if there was nothing.
  Event change(int64_t revision, const std::string& key, api::ObjectPtr after, bool is_volatile, MonoTime now) const;
  // Makes all changes of one revision visible and rings the bells.
  void apply(int64_t revision, std::span<const Event> events);
  // From `before` to `revision` without the steps between: `events` are the differences, which no watcher is told.
  void leap(int64_t before, int64_t revision, std::span<const Event> events);
  void expire_events(MonoTime now);

  api::ObjectPtr find(std::string_view key) const;
  size_t size() const;
  int64_t last_revision() const;  // of its latest change

  struct Slice {
    std::vector<api::ObjectPtr> items;
    int64_t revision = 0;
    bool more = false;
    size_t remaining = 0;  // behind the last item, if `more`
  };
  // What `filter` wants of the objects with keys behind `after`, at most `limit` (0: all), as they are now, consistent
  // at `revision` >= `applied` (the registry's revision, read before).
  Slice slice(const WatchFilter& filter, std::string_view after, size_t limit, int64_t applied) const;
  // The same as of `at`, if the ring still knows; else nothing.
  std::optional<Slice> slice_at(int64_t at, const WatchFilter& filter, std::string_view after, size_t limit) const;

  // Events behind `cursor`. kBehind: the ring does not reach back; `dropped` tells from where it does.
  enum class ReadResult { kOk, kNothing, kBehind, kLost };
  ReadResult read_events(int64_t cursor, size_t max, std::vector<Event>& out, int64_t& dropped, Bell& arm) const;

  Bells& bells() { return bells_; }

 private:
  void put(const Event& event) REQUIRES_LOCK(mutex_);
  // With the lock held: what the objects are, or were where `then` (null: it was not there) says otherwise. If the
  // filter takes its time, it is all among which it has to choose, which select() does after the lock.
  Slice collect(const WatchFilter& filter, std::string_view after, size_t limit, const ObjectMap& then) const
      REQUIRES_SHARED_LOCK(mutex_);
  static void select(Slice& slice, const WatchFilter& filter, size_t limit);

  const std::string name_;
  const Selectable selectable_;
  std::atomic<bool> is_observed_{false};
  const Strategy strategy_;
  const bool has_volatile_;
  mutable SharedMutex mutex_;
  ObjectMap objects_ GUARDED_BY(mutex_);
  FieldIndex index_ GUARDED_BY(mutex_);
  EventRing ring_ GUARDED_BY(mutex_);
  int64_t last_revision_ GUARDED_BY(mutex_) = 0;
  Bells bells_;
  ObjectPacker packer_;
};

}  // namespace skerry::registry
