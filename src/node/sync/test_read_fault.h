// For tests: makes every read of a MirrorStore fail for a while, as on a disk with an I/O error.
#pragma once

#include <string>

#include "lib/sqlite/sqlite.h"

namespace skerry::agent {

class MirrorReadFault {
 public:
  explicit MirrorReadFault(const std::string& path) : db_(store::Database::open(path, SQLITE_OPEN_READWRITE).value()) {
    db_.run("ALTER TABLE object RENAME TO hidden").value();
  }
  MirrorReadFault(const MirrorReadFault&) = delete;
  MirrorReadFault& operator=(const MirrorReadFault&) = delete;
  ~MirrorReadFault() { db_.run("ALTER TABLE hidden RENAME TO object").value(); }

 private:
  store::Database db_;
};

}  // namespace skerry::agent
