// Room: how much the store may still take.
//
// All objects are in memory too, so their size has a bound; and a disk can be full. In both cases what frees space must
// go on, or nobody could ever mend it: deletions, and what makes an object smaller. Small updates by the cluster's own
// parts (a pod's last status, a heartbeat) are accepted a little longer than those of users. For a full disk some space
// is held back in a file, which goes when it is needed.
//
// Belongs to whoever has the turn to write to the store.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::store {

// What one write does to the size of what is stored.
struct Growth {
  int64_t bytes = 0;         // less than 0: it gets smaller
  bool creates = false;      // a key that was not there
  bool deletes = false;      // it deletes, or begins to: an object that has to wait for something gets a mark
  bool keeps_going = false;  // it is by one of the cluster's own parts
};
enum class Space { kAmple, kScarce, kUsedUp };
// Pure: is a write accepted?
bool is_admitted(Space space, const Growth& growth);
// Pure: `used` bytes of `limit`; 0: no limit. A tenth more than the limit is for small updates.
Space space_of(int64_t used, int64_t limit);

// What a key and its value count: a small object takes more memory for what is known about it than for itself.
inline constexpr int64_t kPerObject = 1024;
inline int64_t weight(size_t key, size_t value) { return static_cast<int64_t>(key + value) + kPerObject; }

class Room {
 public:
  Room(std::string path, int64_t limit) : path_(std::move(path)), limit_(limit) {}

  // Holds space back, if there is enough. On a full disk what was held back is given up: SQLite needs some to open.
  void open();
  // Of the write-ahead log. It is used again only once all of it is in the database, for which what was held back has
  // to be enough.
  int64_t most_log_bytes() const;
  // ServiceUnavailable, saying what is full, if a write is not accepted when `used` bytes are stored with it.
  Status admit(int64_t used, const Growth& growth) const;

  // Whether the disk has too little free space now for a large object.
  bool is_full() const;
  // A write has failed. True: because the disk is full, and it is worth trying again with what is still admitted.
  bool make_room();
  bool short_of_disk() const { return short_of_disk_; }  // Any thread.
  // Is there room again? `free_inside`: bytes the database can use without growing.
  void look(int64_t free_inside);

 private:
  void hold_back();

  const std::string path_;
  const int64_t limit_;
  bool holding_ = false;
  std::atomic<bool> short_of_disk_ = false;
};

}  // namespace skerry::store
