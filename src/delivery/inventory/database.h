// ReportDatabase: the last inventory of each site, in a SQLite file of this hub alone.
//
// It is a cache: a site sends again whatever is missing. Any thread may read, but only one may write.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "delivery/inventory/report.h"
#include "lib/base/clock.h"
#include "lib/base/guarded.h"
#include "lib/sqlite/sqlite.h"

namespace skerry::inventory {

struct StoredSite {
  std::string uid{};  // of the Site, so that another one of the same name does not inherit the report
  std::string version{};
  WallTime reported{};
  bool truncated = false;
};

class ReportDatabase {
 public:
  // Replaces a file that is damaged. If this fails, so do all other calls.
  Status open(const std::string& path);

  std::optional<StoredSite> site(const std::string& name) const;
  std::map<std::string, StoredSite> sites() const { return *sites_.lock(); }
  // One compact object on each line, in the order of their keys.
  Result<std::string> objects(const std::string& site, const Kind& kind) const;

  // Stores all of the report or nothing. Conflict if its base is not the stored version, BadRequest if it exceeds a
  // limit.
  Status apply(const std::string& site, const std::string& uid, const Report& report, WallTime now);
  Status remove(const std::string& site);

 private:
  Status load(const std::string& path);

  Guarded<store::Database> database_;
  Guarded<std::map<std::string, StoredSite>> sites_;  // the table of that name; never locked during I/O
};

}  // namespace skerry::inventory
