#include "node/replication/messages.h"

#include <endian.h>

#include <algorithm>
#include <cassert>
#include <cstring>

namespace skerry::replication {
namespace {

// All numbers are little-endian. Later versions may use the reserved bytes.
struct WireHeader {
  uint32_t payload_bytes;
  uint8_t type, attached;
  uint16_t reserved;
  uint64_t term, lineage, era, offset, length, sequence;
};
static_assert(sizeof(WireHeader) == 56);

}  // namespace

HelloPayload split_hello(const Message& hello) {
  const size_t size = hello.payload.size();
  const size_t history_bytes = size - static_cast<size_t>(std::min<uint64_t>(size, hello.offset));
  return {hello.payload.substr(0, history_bytes), hello.payload.substr(history_bytes)};
}

void append_message(std::string& out, const Message& m) {
  assert(m.payload.size() <= kLargestPayload);
  const WireHeader header{htole32(static_cast<uint32_t>(m.payload.size())),
                          static_cast<uint8_t>(m.type),
                          m.attached,
                          0,
                          htole64(m.term),
                          htole64(m.lineage),
                          htole64(m.era),
                          htole64(m.offset),
                          htole64(m.length),
                          htole64(m.sequence)};
  out.append(reinterpret_cast<const char*>(&header), sizeof header).append(m.payload);
}

Result<std::optional<Message>> take_message(std::string_view& bytes) {
  WireHeader header{};
  if (bytes.size() < sizeof header) return std::optional<Message>();
  std::memcpy(&header, bytes.data(), sizeof header);
  const size_t payload_bytes = le32toh(header.payload_bytes);
  if (payload_bytes > kLargestPayload) return Error(Reason::kBadRequest, "a replication message is too large");
  if (header.type < static_cast<uint8_t>(MessageType::kHello) ||
      header.type > static_cast<uint8_t>(MessageType::kWriteUnproven))
    return Error(Reason::kBadRequest, "a replication message has the unknown type " + std::to_string(header.type));
  if (le64toh(header.term) >= uint64_t{1} << 31)
    return Error(Reason::kBadRequest, "a replication message has an impossible term");
  if (bytes.size() < sizeof header + payload_bytes) return std::optional<Message>();
  const Message message{static_cast<MessageType>(header.type),
                        header.attached != 0,
                        le64toh(header.term),
                        le64toh(header.lineage),
                        le64toh(header.era),
                        le64toh(header.offset),
                        le64toh(header.length),
                        le64toh(header.sequence),
                        bytes.substr(sizeof header, payload_bytes)};
  bytes.remove_prefix(sizeof header + payload_bytes);
  return std::optional(message);
}

}  // namespace skerry::replication
