#pragma once

#include <string>

namespace skerry::health {

// An entry of a BackupSchedule's status.claimsLeftOut, as "claim data" or "volume hostPath/logs".
inline std::string left_out_label(const std::string& entry) {
  return (entry.find('/') == std::string::npos ? "claim " : "volume ") + entry;
}

}  // namespace skerry::health
