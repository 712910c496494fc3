// ListSnapshot: the stored objects of one list, held while they are sent to a client a few at a time.
//
// A snapshot shares its objects with the collection, so it costs a pointer for each until an object is changed or
// deleted. From then on the snapshot alone retains the old version. ListSnapshots counts these bytes, each object once,
// and expires the snapshots that retain most when the total exceeds its limit.
//
// Thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <unordered_map>
#include <vector>

#include "kube/api/object.h"
#include "lib/base/result.h"
#include "lib/base/thread.h"

namespace skerry::registry {

class Collection;
class ListSnapshots;

class ListSnapshot {
 public:
  ~ListSnapshot();
  ListSnapshot(const ListSnapshot&) = delete;
  ListSnapshot& operator=(const ListSnapshot&) = delete;

  // Of the whole list, as stored.
  size_t size() const { return size_; }
  size_t bytes() const { return bytes_; }
  size_t largest_item_bytes() const { return largest_item_bytes_; }

  // The objects from index `from` on, until there are `max_count` or they have `max_bytes`. Expired if the snapshot has
  // been dropped.
  Result<std::vector<api::ObjectPtr>> read(size_t from, size_t max_count, size_t max_bytes) const;
  // Objects before this index will not be read again.
  void release_before(size_t index);
  // Called at most once, possibly by the committing thread. It must not block or use a snapshot.
  void on_expiry(std::function<void()> callback);

 private:
  friend class ListSnapshots;
  ListSnapshot(ListSnapshots& all, const Collection* collection, std::vector<api::ObjectPtr> items);

  // With the mutex of all_ held.
  void mark_retained(size_t index);
  void drop_before(size_t index);

  ListSnapshots& all_;
  const Collection* const collection_;
  const size_t size_;
  size_t bytes_ = 0, largest_item_bytes_ = 0;

  // Guarded by the mutex of all_.
  std::vector<api::ObjectPtr> items_;  // sorted by key; null before first_
  std::vector<bool> retained_;
  size_t first_ = 0, retained_bytes_ = 0;
  bool expired_ = false;
  std::function<void()> on_expiry_;
};

// Outlives its snapshots and reservations.
class ListSnapshots {
 public:
  // Counts the copies of objects that a request collects before they become a snapshot.
  class Reservation {
   public:
    explicit Reservation(ListSnapshots& all) : all_(all) {}
    ~Reservation();
    Reservation(const Reservation&) = delete;
    Reservation& operator=(const Reservation&) = delete;

    // False if the object does not fit, even after larger snapshots have been expired.
    bool add(const api::Object& object);

   private:
    ListSnapshots& all_;
    size_t bytes_ = 0;
  };

  void set_limit(size_t bytes);
  size_t retained_bytes() const;

  // `items` are sorted by key. `is_current` tells whether the collection has that very object; null: it has all.
  std::shared_ptr<ListSnapshot> hold(const Collection* collection, std::vector<api::ObjectPtr> items,
                                     const std::function<bool(const api::ObjectPtr&)>& is_current);
  // The collection no longer has `object`.
  void note_replaced(const Collection* collection, const api::ObjectPtr& object);

 private:
  friend class ListSnapshot;
  // With the mutex held. Expires snapshots that retain more than `spare_bytes` until the total is within the limit.
  bool enforce_limit(size_t spare_bytes);

  std::atomic<bool> any_open_{false};  // spares writes the mutex
  mutable Mutex mutex_;                // guards the rest
  std::multimap<const Collection*, ListSnapshot*> open_;
  std::unordered_map<const api::Object*, size_t> holders_;  // how many snapshots retain each object
  size_t retained_bytes_ = 0;
  size_t limit_ = 256 << 20;
};

// Given to the registry by a caller that can send a list in pieces (Hooks::delivery).
struct ListDelivery {
  size_t max_whole_bytes = 0;
  // Set for a larger list. The Response then has its metadata and no items.
  std::shared_ptr<ListSnapshot> snapshot{};
};

}  // namespace skerry::registry
