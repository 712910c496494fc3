// Gives an OS update that includes another Skerry the data rollback of an upgrade (trial.h).
#pragma once

#include <string>

#include "lib/base/clock.h"
#include "ops/upgrade/os_host.h"

namespace skerry::upgrade {

// Call it at each start, before the data is opened. The update's Skerry saves a copy at its first start. After a
// fallback, the old one hands that copy to carry_on() if it cannot read the current store.
Status guard_data_in_os_update(const OsHost& host, WallTime now);

// The message of that rollback's Record begins with this text.
inline std::string os_fallback_message(const std::string& version) {
  return "the host has fallen back from version " + version + " of its OS";
}

Status discard_saved_os_data(const OsHost& host);

}  // namespace skerry::upgrade
