// FreePages: gives the disk back what a database's free pages take, where they lie.
//
// A page on SQLite's list of free ones holds nothing, except for the few that the list itself stands on
// (sqlite.org/fileformat2.html, "The Freelist"). So the file gets holes there. It looks as long as before and takes
// less; a hole fills again when its page is used. Rejected: VACUUM, which writes all there is three times, once of it
// into a temporary file elsewhere, while nobody else can write; and auto_vacuum, which costs a page more in every
// write.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"

namespace skerry::store {

class FreePages {
 public:
  FreePages() = default;
  FreePages(const FreePages&) = delete;
  FreePages& operator=(const FreePages&) = delete;
  ~FreePages();

  // Before SQLite opens the file; created if it is not there. It must be destroyed after SQLite has closed it: when any
  // descriptor of a file is closed, the process loses all its (POSIX) locks on it.
  Status open(const std::string& path);

  // What the file takes on the disk.
  int64_t bytes_taken() const;

  Status sync() const;

  // `count`: of free pages, as SQLite says. The file must be up to date, with nothing newer in the log, nobody may be
  // reading an older state, and nobody may write meanwhile. Where the file system knows no holes nothing happens.
  Status give_back(int64_t count) const;

 private:
  int fd_ = -1;
};

}  // namespace skerry::store
