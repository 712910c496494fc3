// OsRecord: the state of this host's last OS update, on disk. The Skerry of either OS version reads it, so fields may
// be added but not changed.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "ops/upgrade/health.h"
#include "ops/upgrade/orders.h"

namespace skerry::upgrade {

struct OsRecord {
  Report report{};
  std::string to{};
  std::string last_booted{};   // The last version that was installed and followed by a boot.
  std::string boot_id{};       // The boot in which the update command last started.
  std::string skerry_build{};  // The Skerry that started it.
  std::string source{};        // A digest of the settings of the last download.
  int64_t starts = 0;          // How often it has started.
  Health before{};
  // The most recent versions whose update command has started, and which have not passed the health check since.
  std::vector<std::string> unverified{};
};

// The record is empty if the file is missing or corrupt.
OsRecord read_os_record(const std::string& directory);
Status write_os_record(const std::string& directory, const OsRecord& record);

}  // namespace skerry::upgrade
