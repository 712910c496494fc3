// What a node reports about its operating system: the version that runs, and the state of its last update. Pure.
#pragma once

#include <string>
#include <string_view>

#include "ops/upgrade/orders.h"

namespace skerry::upgrade {

// "VERSION" or "VERSION unverified". Only nodes that have an update command set it.
inline constexpr const char* kOsVersionAnnotation = "skerry.io/os-version";

// The states after kFetching and kFetched. They are stored, and other versions read them.
namespace os_state {
inline constexpr const char* kInstalling = "Installing";
inline constexpr const char* kInterrupted = "Interrupted";  // The node needs a new turn to install again.
inline constexpr const char* kInstalled = "Installed";
inline constexpr const char* kRebooting = "Rebooting";
inline constexpr const char* kVerifying = "Verifying";
inline constexpr const char* kDone = "Done";
inline constexpr const char* kFailed = "Failed";      // It failed before the reboot.
inline constexpr const char* kReturned = "Returned";  // Another version has booted.
inline constexpr const char* kUnhealthy = "Unhealthy";

// The node leaves such a state by itself, and no order can cancel it.
inline bool is_busy(std::string_view state) {
  return state == kInstalling || state == kRebooting || state == kVerifying;
}
inline bool is_failure(std::string_view state) { return state == kFailed || state == kReturned || state == kUnhealthy; }
}  // namespace os_state

struct OsStatus {
  std::string version{};       // Empty if it is unknown.
  bool is_unverified = false;  // The update to this version has begun, but has not succeeded.
  Report report{};
};

OsStatus os_status_in(const Json& node);
Json patch_for(const OsStatus& status);

// Whether it is safe as a command's argument and as part of a path.
bool is_os_version(std::string_view text);
// In the order of systemd-sysupdate, in which 2~rc1 < 2 < 2-rc1 < 2.1 < 10.
bool is_later_os_version(std::string_view version, std::string_view other);

}  // namespace skerry::upgrade
