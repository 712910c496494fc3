// Returns: the nodes that have become available, and have stayed so for long enough to get pods. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "lib/base/clock.h"

namespace skerry::rebalancer {

class Returns {
 public:
  explicit Returns(milliseconds delay) : delay_(delay) {}

  // A node that is available when it is first seen has returned.
  void set_available(const std::string& node, bool available, MonoTime now);
  void forget(const std::string& node) { nodes_.erase(node); }

  // The nodes whose delay has passed since the last call.
  std::set<std::string> take_steady(MonoTime now);
  // Whether the node has been available ever since take_steady() returned it.
  bool is_steady(const std::string& node) const;
  std::optional<MonoTime> next_due() const;

 private:
  struct Node {
    bool available = false;
    int recent_losses = 0;  // Each came within a day of the return before it.
    MonoTime returned{};
    std::optional<MonoTime> due{};
  };
  const milliseconds delay_;
  std::map<std::string, Node> nodes_;
};

}  // namespace skerry::rebalancer
