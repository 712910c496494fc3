// The input from which tests pin chunk boundaries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace skerry::test_support {

// Pseudo-random bytes. The second half repeats one byte, so that chunks reach their maximum size.
inline std::string chunking_sample(size_t size) {
  std::string bytes(size, 'x');
  uint64_t state = 1;
  for (size_t i = 0; i < size / 2; ++i) {
    state = state * 6364136223846793005u + 1442695040888963407u;
    bytes[i] = static_cast<char>(state >> 56);
  }
  return bytes;
}

}  // namespace skerry::test_support
