// PullRetries: when a site retries an Application that failed because it could not download an image. Pure.
//
// The commit is not to blame if the uplink was down, but it is if it names a registry that does not exist, and the
// error is the same. So the failure counts against the commit only once a retry has failed too, with the hub reachable
// all the time.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "lib/base/clock.h"

namespace skerry::fleet {

class PullRetries {
 public:
  static constexpr std::chrono::hours kLongestDelay{6};

  // The first retry comes `first_delay` after a failure. The delay is four times as long after each.
  explicit PullRetries(seconds first_delay) : first_delay_(first_delay) {}

  // Call it while the hub is unreachable. Every retry is then due as soon as the hub is back.
  void link_is_down();

  // The Application's `revision` has failed for want of an image, and is not being retried. Returns when to retry it.
  MonoTime failed(const std::string& name, const std::string& revision, MonoTime now);
  void retried(const std::string& name);
  bool counts_against_commit(const std::string& name) const;
  // The Application is healthy, or was removed.
  void forget(const std::string& name) { entries_.erase(name); }

 private:
  struct Entry {
    std::string revision{};
    int retries = 0;  // since the link was last down
    std::optional<MonoTime> due{};
    bool link_was_down = false;  // since the last retry
  };

  const seconds first_delay_;
  std::map<std::string, Entry> entries_;
};

}  // namespace skerry::fleet
