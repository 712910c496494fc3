// Report: how things stand with the witness, as far as one server knows. Empty where there is none.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "store/raft/transport.h"

namespace skerry::raft::witness {

struct Report {
  struct Reach {
    MemberId server = 0;
    std::optional<std::string> trouble;  // "": the witness answers that server. None: that one has not said lately
  };
  std::vector<Reach> reach;  // of each voter
  std::string address;       // at which this server asks it
  MemberId alone = 0;        // the leader, while it goes on without the others: none of them could follow it
  std::string stale;         // why this server may not lead; empty if nothing says so

  // Some server has said that it does, and none that it does not.
  bool answers() const {
    bool any = false;
    for (const Reach& of : reach) {
      if (of.trouble && !of.trouble->empty()) return false;
      any |= of.trouble.has_value();
    }
    return any;
  }
};

}  // namespace skerry::raft::witness
