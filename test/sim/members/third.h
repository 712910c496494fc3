// Third: the machine on which `skerry witness` runs, through all its starts and deaths.
#pragma once

#include <string>

#include "../network.h"
#include "store/raft/member.h"

namespace skerry::sim {

class Third {
 public:
  explicit Third(const std::string& folder);

  Wire wire{"10.0.0.200"};
  raft::Member new_member() const;  // with an id of its own each time

  void start();
  void kill(bool loses_power);
  void pause(Time duration);
  void set_disk(Time slow_sync, bool full);

 private:
  const std::string disk_;
  Process* process_ = nullptr;
  Time paused_until_ = 0;
};

}  // namespace skerry::sim
