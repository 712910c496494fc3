// WireCount: how many bytes some TCP sockets have put on the wire and taken from it, as whole IP packets. Internal to
// http. The kernel keeps the numbers, so nothing is done until somebody asks. Thread-safe.
#pragma once

#include <cstdint>
#include <mutex>
#include <vector>

namespace skerry::http {

class WireCount {
 public:
  int open(int family, int type, int protocol);  // as socket(2)
  int close(int fd);                             // as close(2)
  uint64_t bytes() const;                        // of all that were ever opened

 private:
  mutable std::mutex mutex_;  // guards both
  std::vector<int> open_;
  uint64_t of_closed_ = 0;
};

}  // namespace skerry::http
