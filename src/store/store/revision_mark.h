// RevisionMark: the last revision that reached the store's log, in a small file beside the store.
//
// A log (WAL) that was lost or cut looks to SQLite like one that never was: the store opens with an older state and no
// error. This file tells. It is written in place after each group of commits and not waited for: the kernel brings it
// to the disk every half minute at most, and only while there are writes. So after a power cut it may name an older
// revision than the store holds, never a newer one; after a crash of the process it is exact.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"

namespace skerry::store {

class RevisionMark {
 public:
  RevisionMark() = default;
  RevisionMark(const RevisionMark&) = delete;
  RevisionMark& operator=(const RevisionMark&) = delete;
  ~RevisionMark();

  // What the file beside the store `path` says; 0 if it is missing or malformed.
  static Result<int64_t> read(const std::string& path);
  // Forgets it, durably: whatever stands there next is right.
  static Status remove(const std::string& path);

  // Makes the file where it is missing. write() does nothing before.
  Status open(const std::string& path);
  void write(int64_t revision);

 private:
  int fd_ = -1;
};

}  // namespace skerry::store
