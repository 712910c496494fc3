// The 64-bit numbers in a copy's encoded history and checkpoints.
#pragma once

#include <endian.h>

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace skerry::replication {

inline constexpr size_t kNumberBytes = sizeof(uint64_t);

inline uint64_t number_at(std::string_view bytes, size_t offset) {
  uint64_t number = 0;
  std::memcpy(&number, bytes.data() + offset, sizeof number);
  return le64toh(number);
}

inline void append_number(std::string& out, uint64_t number) {
  number = htole64(number);
  out.append(reinterpret_cast<const char*>(&number), sizeof number);
}

}  // namespace skerry::replication
