#include "lib/resolver/mdns_message.h"

#include <optional>

#include "lib/base/strings.h"

namespace skerry::resolver {
namespace {

constexpr size_t kHeaderBytes = 12, kRecordHeaderBytes = 10, kMaxNameSteps = 128;
constexpr uint16_t kRecordA = 1, kRecordAaaa = 28, kInternet = 1;

uint16_t read_u16(std::string_view packet, size_t at) {
  return static_cast<uint16_t>(static_cast<uint8_t>(packet[at]) << 8 | static_cast<uint8_t>(packet[at + 1]));
}

void write_u16(std::string& packet, int value) {
  packet += static_cast<char>(value >> 8);
  packet += static_cast<char>(value);
}

// Reads a name, in lower case and with a trailing dot, and moves `at` past it.
std::optional<std::string> read_name(std::string_view packet, size_t& at) {
  std::string name;
  std::optional<size_t> end;
  for (size_t step = 0, p = at; step < kMaxNameSteps && p < packet.size(); ++step) {
    const size_t length = static_cast<uint8_t>(packet[p]);
    if (length == 0) {
      at = end.value_or(p + 1);
      return to_lower(name);
    }
    if (length >= 0xc0 && p + 1 < packet.size()) {
      if (!end) end = p + 2;
      p = read_u16(packet, p) & 0x3fff;
    } else if (length < 64) {
      name.append(packet.substr(p + 1, length)).push_back('.');
      p += length + 1;
    } else {
      break;
    }
  }
  return std::nullopt;
}

}  // namespace

std::string write_mdns_query(uint16_t id, std::string_view name, bool ipv6) {
  std::string packet;
  for (const int field : {int{id}, 0, 1, 0, 0, 0}) write_u16(packet, field);
  for (const std::string_view label : split(name, '.')) packet.append(1, static_cast<char>(label.size())).append(label);
  packet += '\0';
  write_u16(packet, ipv6 ? kRecordAaaa : kRecordA);
  write_u16(packet, kInternet);
  return packet;
}

std::vector<IpAddress> parse_mdns_response(std::string_view packet, uint16_t id, std::string_view name) {
  constexpr uint16_t kResponseOpcodeAndCode = 0xf80f, kResponse = 0x8000, kCacheFlush = 0x8000;
  std::vector<IpAddress> found;
  if (packet.size() < kHeaderBytes || read_u16(packet, 0) != id) return found;
  if ((read_u16(packet, 2) & kResponseOpcodeAndCode) != kResponse) return found;
  size_t at = kHeaderBytes;
  for (int questions = read_u16(packet, 4); questions > 0; --questions, at += 4)
    if (!read_name(packet, at)) return found;
  const std::string wanted = std::string(name) + ".";
  for (int records = read_u16(packet, 6) + read_u16(packet, 8) + read_u16(packet, 10); records > 0; --records) {
    const auto owner = read_name(packet, at);
    if (!owner || at + kRecordHeaderBytes > packet.size()) break;
    const uint16_t type = read_u16(packet, at), length = read_u16(packet, at + 8);
    const bool is_internet = (read_u16(packet, at + 2) & ~kCacheFlush) == kInternet;
    const bool is_goodbye = read_u16(packet, at + 4) == 0 && read_u16(packet, at + 6) == 0;  // a TTL of 0
    const bool is_address = (type == kRecordA && length == 4) || (type == kRecordAaaa && length == 16);
    const std::string_view data = packet.substr(at + kRecordHeaderBytes, length);
    if (data.size() != length) break;
    if (is_address && is_internet && !is_goodbye && *owner == wanted) found.push_back(IpAddress::from_bytes(data));
    at += kRecordHeaderBytes + length;
  }
  return found;
}

}  // namespace skerry::resolver
