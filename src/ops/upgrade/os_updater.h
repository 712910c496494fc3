// OsUpdater: the state machine that updates this host's operating system. Orders are in parentheses.
//
//   (fetch) Fetching -> Fetched (go) Installing -> Installed (reboot) Rebooting -> Verifying -> Done
//
// Each state is on the disk before its action begins. An order reboots the host at most once. Owned by one thread.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "lib/base/clock.h"
#include "ops/upgrade/os_host.h"
#include "ops/upgrade/os_record.h"
#include "ops/upgrade/os_status.h"

namespace skerry::upgrade {

class OsUpdater {
 public:
  struct Uplink {
    // ServiceUnavailable and Timeout are retried.
    std::function<Status(const Order&)> fetch;
    // Reports the status, and fails unless the server still has that order.
    std::function<Status(const Order&, const OsStatus&)> claim;
  };

  OsUpdater(OsHost host, Uplink uplink, const Clock& clock);

  // Takes at most one step. Call it again after a change of the order or the state, after an error, and regularly
  // while the state is busy.
  Status step(const Order& order);
  OsStatus status() const;

 private:
  Status read_version();
  Status store(OsRecord record);
  Status enter(const char* state, const std::string& message = "");
  Status accept(const Order& order);
  Status fetch(const Order& order);
  Result<os::Fd> begin_action(const Order& order, const char* state, OsRecord record);
  Status install(const Order& order);
  Status await_install();
  Status reboot(const Order& order);
  Status await_reboot();
  Status begin_verifying(const std::string& id);
  Status verify();
  Status report_other_version();

  const OsHost host_;
  const Uplink uplink_;
  const Clock& clock_;
  OsRecord record_;
  std::string version_;  // Empty until it has been read.
  MonoTime state_since_;
  std::optional<MonoTime> healthy_since_;
};

}  // namespace skerry::upgrade
