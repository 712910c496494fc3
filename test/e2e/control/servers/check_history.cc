// check_history < FILE: judges what clients of real servers have recorded, a call on each line (test/sim/history.h).
// Exit 0: linearizable; 1: not; 2: no history.
#include <iostream>

#include "sim/history.h"

int main() {
  std::ios::sync_with_stdio(false);
  std::vector<skerry::sim::Call> history;
  for (std::string line; std::getline(std::cin, line);) {
    auto call = skerry::sim::call_of_line(line);
    if (!call) {
      std::cout << "no call: " << line << "\n";
      return 2;
    }
    history.push_back(std::move(*call));
  }
  const auto anomaly = skerry::sim::find_anomaly(history);
  std::cout << anomaly.value_or(std::to_string(history.size()) + " calls are linearizable") << "\n";
  return anomaly ? 1 : history.empty() ? 2 : 0;
}
