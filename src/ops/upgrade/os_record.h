// OsRecord: the state of this host's last OS update, on disk. The Skerry of either OS version reads it, so fields may
// be added but not changed.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"
#include "ops/upgrade/health.h"
#include "ops/upgrade/orders.h"

namespace skerry::upgrade {

struct OsRecord {
  Report report{};
  std::string to{};
  std::string last_booted{};   // The last version that was installed and followed by a boot.
  std::string unverified{};    // The version that ran when this update began, if its own update had not succeeded.
  std::string installed{};     // A version that an earlier order has installed for the next boot.
  std::string boot_id{};       // The boot in which the update command last started.
  std::string skerry_build{};  // The Skerry that started it.
  std::string source{};        // A digest of the settings of the last download.
  int64_t starts = 0;          // How often it has started.
  Health before{};
};

// The record is empty if the file is missing or corrupt.
OsRecord read_os_record(const std::string& directory);
Status write_os_record(const std::string& directory, const OsRecord& record);

}  // namespace skerry::upgrade
