// How the service that migrates a host shows its progress to the commands.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::migrate {

// Appends a line to the log.
void log_progress(std::string line);

// A failure ends the waiting commands, while the service keeps trying. It is kept in memory, as the disk may be full.
void report_failure(const std::string& message);
void clear_failure();
std::string current_failure();  // empty if there is none

// The report of a k3s that this host does not follow. Only a user can tell which cluster is to stay.
class StrayK3s {
 public:
  // `url` is empty if there is none.
  void report(const std::string& url);

 private:
  std::optional<std::string> reported_;
};

using WaitCheck = std::function<Result<std::string>()>;
inline constexpr std::chrono::years kForever{100};
// Calls `check` until it returns "", and logs each new reason to wait. Otherwise the error has the last reason.
Status wait_until(milliseconds timeout, const WaitCheck& check);
// The same, but after `patience` it reports the reason with the `remedy`, and keeps waiting.
Status wait_for_host(milliseconds patience, const std::string& remedy, const WaitCheck& check);

}  // namespace skerry::migrate
