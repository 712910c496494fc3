// Decides which machine speaks for a peer, because a cloned disk gives several its identity. Pure.
//
// The one at the address that the cluster has recorded wins, so that all its peers choose alike. Otherwise the earliest
// one is used. A machine is a duplicate only once it has been live for a while beside the recorded one, so delayed data
// from before a reboot cannot make it one.
#pragma once

#include <string>
#include <vector>

#include "lib/base/clock.h"

namespace skerry {

class MachineChoice {
 public:
  enum class Verdict { kChosen, kOutranked, kNewDuplicate, kDuplicate };

  // Notes a sign of life. A machine is forgotten after `silence`. Release 7a9bd3d9 sends no `id`, and is always chosen.
  Verdict hear(const std::string& id, const std::string& address, const std::string& recorded_address, MonoTime now,
               milliseconds silence);

 private:
  struct Machine {
    std::string id, address;
    MonoTime first_heard, last_heard;
    bool is_duplicate = false;
  };
  std::vector<Machine> machines_;  // The earliest comes first.
};

}  // namespace skerry
