// FailureTimers: for how long each copy of one synchronous volume has been failing.
//
// A worn disk recovers and fails again while it catches up, so a copy's failures add up until it is in sync.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "control/controllers/storage/copy_placement.h"
#include "lib/base/clock.h"

namespace skerry::controllers {

class FailureTimers {
 public:
  struct Deadlines {
    std::set<std::string> overdue{};  // The nodes whose copy is failing now, and has been for `limit` in total.
    milliseconds next{0};             // Until another one is, or 0.
  };
  Deadlines update(const api::replication::Record& record, const CopyHosts& hosts, MonoTime now, milliseconds limit);

 private:
  struct Timer {
    MonoTime::duration total{};
    std::optional<MonoTime> failing_at{};  // The last update, if the copy was failing then.
  };
  std::map<std::string, Timer> timers_;  // By node.
};

}  // namespace skerry::controllers
