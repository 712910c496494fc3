// LogFiles: the log on disk, in files "<number>-<salt>.log" of frames (frames.h). Nothing is ever changed in place.
//
// Each file begins with the head, so the oldest can go once all its entries lie before the base. The next file is
// filled with zeros beforehand: then a sync has no sizes or extents to write, and a full disk is met there first.
//
// One thread writes, another prepares and trims, any reads.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/base/thread.h"
#include "lib/os/fd.h"
#include "store/raft/log.h"

namespace skerry::raft {

class LogFiles {
 public:
  LogFiles(std::string dir, uint64_t segment_bytes) : dir_(std::move(dir)), segment_bytes_(segment_bytes) {}

  // A new log; AlreadyExists if there is one.
  static Status create(const std::string& dir, const LogHead& head);
  // Changes nothing. NotFound: there is none; InternalError: damaged.
  Result<Log> load();
  // After load(), before the first write: a process that was killed may have written what the disk does not have yet.
  Status sync();

  // On disk when it returns. After an error the same has to be written again, possibly with more.
  Result<std::vector<LogPlace>> write(LogBatch batch);
  Result<Bytes> read(const LogPlace& place) const;

  // Whether tidy() has something to do: make the next file, remove old ones.
  bool untidy() const;
  Status tidy();

  // The next write that finds a file prepared begins it. Says the number of the present one.
  uint32_t end_segment();
  uint32_t oldest_segment() const;
  uint32_t present_segment() const;
  uint64_t bytes() const;

 private:
  struct Segment {
    std::string path;
    os::Fd fd;
    uint32_t number = 0;
    uint64_t salt = 0;
    uint64_t room = 0, used = 0;
    uint64_t highest = 0;  // of the indexes in it
  };
  bool wants_spare() const;
  bool can_trim() const;
  Status prepare();

  const std::string dir_;
  const uint64_t segment_bytes_;

  mutable Mutex mutex_;  // never held while waiting for the disk
  std::vector<std::shared_ptr<Segment>> segments_;
  std::shared_ptr<Segment> spare_;
  std::vector<std::string> leftovers_;  // prepared before the start, and perhaps half
  LogHead head_;                        // the last one on disk
  bool ends_ = false;
};

}  // namespace skerry::raft
