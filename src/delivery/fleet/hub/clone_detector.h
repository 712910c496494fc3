// CloneDetector: notices that two running servers take a site's connection from each other. Pure.
//
// A server picks a random run ID whenever it starts or becomes the leader. So a run that connects again after another
// has connected was running beside that one. That can happen once in an election, and clones do it continually.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "lib/base/clock.h"

namespace skerry::fleet {

class CloneDetector {
 public:
  // `run` is empty for an older version.
  void connected(const std::string& run, const std::string& address, MonoTime now, seconds heartbeat) {
    if (run.empty() || (!runs_.empty() && runs_.back() == run)) return;
    if (std::erase(runs_, run) > 0) {
      returns_ = now < until_ ? std::min(returns_ + 1, 2) : 1;
      until_ = now + std::clamp(6 * heartbeat, seconds(10), seconds(300));
      if (returns_ == 1) addresses_ = last_address_ + " and " + address;
    }
    if (runs_.size() == kMaxRuns) runs_.erase(runs_.begin());
    runs_.push_back(run);
    last_address_ = address;
  }

  // Empty unless there is a clone.
  std::string fault(MonoTime now) const {
    if (returns_ < 2 || now >= until_) return "";
    return "two machines use this site's key, from " + addresses_ + ", so its disk was cloned. Switch the copy off";
  }

 private:
  static constexpr size_t kMaxRuns = 16;
  std::vector<std::string> runs_;  // the latest last
  std::string last_address_, addresses_;
  int returns_ = 0;
  MonoTime until_{};
};

}  // namespace skerry::fleet
