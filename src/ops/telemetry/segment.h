// The format of the queue's files: records, one after the other.
//
// A record has five little-endian 32-bit numbers, and then a Message as a zstd frame. The numbers are a magic number,
// the size of the frame, the size of the Message, its items, and the CRC-32 of those three and the frame.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "ops/telemetry/signal.h"

namespace skerry::telemetry {

// A hub accepts 1 MiB.
inline constexpr size_t kMaxFrameBytes = 1'000'000;
inline constexpr size_t kRecordHeaderBytes = 20;

// Fewer bytes at the end of the file, and none after an error.
std::string read_at(int file, uint64_t offset, size_t size);

std::string encode_record(const Message& message);

struct Record {
  std::string frame{};
  uint32_t plain_bytes = 0, items = 0;
  uint64_t size() const { return kRecordHeaderBytes + frame.size(); }
};
// Nothing if no intact record begins there.
std::optional<Record> read_record(int file, uint64_t offset);
// The offset of the next intact record after `offset`, or `end`.
uint64_t skip_damage(int file, uint64_t offset, uint64_t end);
// A damaged range counts as one item.
uint64_t count_items(int file, uint64_t offset, uint64_t end);

}  // namespace skerry::telemetry
