#include "net/loadbalancer/frames.h"

#include <algorithm>

namespace skerry::balancer {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kHeartbeatMagic = "skLB\1";
constexpr size_t kFullFrame = 1200;

uint32_t number_at(std::string_view bytes, size_t at) {
  return static_cast<uint32_t>(static_cast<uint8_t>(bytes[at]) << 8 | static_cast<uint8_t>(bytes[at + 1]));
}

std::string two_bytes(uint32_t number) { return {static_cast<char>(number >> 8), static_cast<char>(number)}; }

std::string sized(std::string_view bytes) { return static_cast<char>(bytes.size()) + std::string(bytes); }

}  // namespace

std::vector<std::string> write_heartbeat(const Heartbeat& beat) {
  const std::string head = std::string(kHeartbeatMagic) + two_bytes(static_cast<uint32_t>(beat.hold.count())) +
                           sized(std::string_view(beat.node).substr(0, 255));
  std::vector<std::string> frames{head};
  for (const IpAddress& address : beat.addresses) {
    if (frames.back().size() > kFullFrame) frames.push_back(head);
    frames.back() += sized(address.bytes());
  }
  for (std::string& frame : frames) frame += beat.standby ? "\0\1"sv : "\0"sv;
  return frames;
}

std::optional<Heartbeat> parse_heartbeat(std::string_view frame) {
  if (!frame.starts_with(kHeartbeatMagic) || frame.size() < kHeartbeatMagic.size() + 2) return std::nullopt;
  Heartbeat beat{"", std::min(milliseconds(number_at(frame, kHeartbeatMagic.size())), kLongestHold)};
  frame.remove_prefix(kHeartbeatMagic.size() + 2);
  while (!frame.empty()) {
    const size_t size = static_cast<uint8_t>(frame[0]);
    if (size == 0 && !beat.node.empty()) {
      beat.standby = frame.size() > 1 && frame[1] == 1;
      return beat;  // Ethernet may have added more
    }
    if (size == 0 || size >= frame.size()) break;
    const std::string_view bytes = frame.substr(1, size);
    frame.remove_prefix(size + 1);
    if (beat.node.empty()) beat.node = bytes;
    else if (!beat.addresses.emplace_back(IpAddress::from_bytes(bytes))) break;
  }
  return std::nullopt;
}

std::string write_arrival(const IpAddress& address, std::string_view mac) {
  const std::string ip = address.bytes();
  if (address.is_v4()) return std::string("\0\1\x08\0\6\4\0\1"sv).append(mac).append(ip).append(6, '\0').append(ip);

  const std::string ends = ip + "\xff\2" + std::string(13, '\0') + "\1";
  // The flag says "override"; the option is the target's link-layer address.
  std::string message = std::string("\x88\0\0\0\x20\0\0\0"sv).append(ip).append("\2\1").append(mac);
  constexpr uint32_t kIcmp6 = 58;
  const auto size = static_cast<uint32_t>(message.size());
  uint32_t sum = size + kIcmp6;
  const std::string summed = ends + message;
  for (size_t at = 0; at < summed.size(); at += 2) sum += number_at(summed, at);
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >> 16);
  message.replace(2, 2, two_bytes(~sum));
  return std::string("\x60\0\0\0"sv) + two_bytes(size) + two_bytes(kIcmp6 << 8 | 255) + ends + message;
}

}  // namespace skerry::balancer
