// What the calling thread has written so far, as the kernel counts it. For tests.
#pragma once

#include <cstdint>
#include <fstream>
#include <stdexcept>
#include <string>

namespace skerry::test_support {

struct ThreadWrites {
  int64_t calls = 0, bytes = 0;
};

// Throws if the kernel keeps no such counts, which fails the test case.
inline ThreadWrites thread_writes() {
  std::ifstream file("/proc/thread-self/io");
  if (!file) throw std::runtime_error("cannot read /proc/thread-self/io");
  ThreadWrites writes;
  std::string name;
  for (int64_t value = 0; file >> name >> value;) {
    if (name == "syscw:") writes.calls = value;
    if (name == "wchar:") writes.bytes = value;
  }
  return writes;
}

}  // namespace skerry::test_support
