// The protocol by which `skerry vm import` sends a disk to its pod, over one forwarded TCP connection.
//
//   receiver  the line kGreeting
//   sender    a record with the file's size and the flags
//   receiver  the line kReady
//   sender    for each extent, in ascending order, a record with its offset and length, followed by its bytes
//   sender    a record with kEnd and the CRC-32 of everything that it has sent before
//   receiver  the line kStored, once the disk is durable
//
// What lies between extents is zero. An empty extent keeps the connection alive. At any time after the greeting, the
// receiver may send a line of kFailed and a message, and then discards what follows.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace skerry::vm::transfer {

inline constexpr uint16_t kPort = 5959;  // on the pod's loopback interface
inline constexpr std::string_view kGreeting = "skerry-disk 1", kReady = "ready", kStored = "stored",
                                  kFailed = "failed: ";
inline constexpr uint32_t kReplace = 1;  // the only flag
inline constexpr uint32_t kLargestExtent = 256 << 10;
inline constexpr uint64_t kEnd = UINT64_MAX;
// The receiver exits if it has had no connection or no data for this long.
inline constexpr std::chrono::seconds kIdleLimit{600};

// Two big-endian numbers.
struct Record {
  static constexpr size_t kSize = 12;
  uint64_t position = 0;
  uint32_t value = 0;

  std::string encode() const {
    std::string bytes;
    for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(position >> shift & 0xff);
    for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(value >> shift & 0xff);
    return bytes;
  }
  // `bytes` has kSize bytes.
  static Record decode(std::string_view bytes) {
    Record record;
    for (const char byte : bytes.substr(0, 8)) record.position = record.position << 8 | static_cast<uint8_t>(byte);
    for (const char byte : bytes.substr(8)) record.value = record.value << 8 | static_cast<uint8_t>(byte);
    return record;
  }
};

}  // namespace skerry::vm::transfer
