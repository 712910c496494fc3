#include "store/raft/packing.h"

#include <zlib.h>

namespace skerry::raft {

void pack_number(std::string& to, uint64_t number) {
  for (; number >= 0x80; number >>= 7) to.push_back(static_cast<char>(number | 0x80));
  to.push_back(static_cast<char>(number));
}

void pack_text(std::string& to, std::string_view text) {
  pack_number(to, text.size());
  to.append(text);
}

uint32_t checksum_of(std::string_view bytes) {
  return static_cast<uint32_t>(::crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

uint64_t Unpacker::number(uint64_t most) {
  uint64_t value = 0;
  for (unsigned shift = 0; ok_ && shift < 64 && !rest_.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    value |= static_cast<uint64_t>(byte & 0x7f) << shift;
    if (value > most) break;
    if (byte < 0x80) return value;
  }
  ok_ = false;
  return 0;
}

std::string_view Unpacker::text(size_t most) {
  const uint64_t size = number(most);
  if (size > rest_.size()) ok_ = false;
  if (!ok_) return {};
  const std::string_view found = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return found;
}

}  // namespace skerry::raft
