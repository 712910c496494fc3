#include "ops/telemetry/segment.h"

#include <unistd.h>

#include <cstring>

#include "lib/base/checksum.h"
#include "ops/telemetry/compression.h"

namespace skerry::telemetry {
namespace {

constexpr std::string_view kMagic = "SkT1";

struct Header {
  std::array<char, 4> magic{};
  uint32_t frame_bytes = 0, plain_bytes = 0, items = 0, crc = 0;
};
static_assert(sizeof(Header) == kRecordHeaderBytes);

std::string bytes_of(const Header& header) {
  std::string bytes(sizeof header, '\0');
  std::memcpy(bytes.data(), &header, sizeof header);
  return bytes;
}

uint32_t record_crc(const Header& header, std::string_view frame) {
  return crc_of(frame, crc_of(bytes_of(header).substr(kMagic.size(), 3 * sizeof(uint32_t))));
}

}  // namespace

std::string read_at(int file, uint64_t offset, size_t size) {
  std::string bytes(size, '\0');
  bytes.resize(
      static_cast<size_t>(std::max<ssize_t>(::pread(file, bytes.data(), size, static_cast<off_t>(offset)), 0)));
  return bytes;
}

std::string encode_record(const Message& message) {
  const std::string frame = zstd_compress(message.bytes);
  Header header{.frame_bytes = static_cast<uint32_t>(frame.size()),
                .plain_bytes = static_cast<uint32_t>(message.bytes.size()),
                .items = message.items};
  kMagic.copy(header.magic.data(), header.magic.size());
  header.crc = record_crc(header, frame);
  return bytes_of(header) + frame;
}

std::optional<Record> read_record(int file, uint64_t offset) {
  Header header;
  if (::pread(file, &header, sizeof header, static_cast<off_t>(offset)) != static_cast<ssize_t>(sizeof header) ||
      !std::ranges::equal(header.magic, kMagic) || header.frame_bytes > kMaxFrameBytes)
    return std::nullopt;
  Record record{read_at(file, offset + sizeof header, header.frame_bytes), header.plain_bytes, header.items};
  if (record_crc(header, record.frame) != header.crc) return std::nullopt;
  return record;
}

uint64_t skip_damage(int file, uint64_t offset, uint64_t end) {
  constexpr size_t kWindow = 64 << 10;
  for (uint64_t from = offset + 1; from < end; from += kWindow) {
    const std::string bytes = read_at(file, from, kWindow + kMagic.size());
    for (size_t at = bytes.find(kMagic); at != std::string::npos; at = bytes.find(kMagic, at + 1))
      if (read_record(file, from + at)) return std::min(from + at, end);
  }
  return end;
}

uint64_t count_items(int file, uint64_t offset, uint64_t end) {
  uint64_t items = 0;
  while (offset < end) {
    const std::optional<Record> record = read_record(file, offset);
    items += record ? record->items : 1;
    offset = record ? offset + record->size() : skip_damage(file, offset, end);
  }
  return items;
}

}  // namespace skerry::telemetry
