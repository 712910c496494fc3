#include "store/raft_transport/wire.h"

#include <utility>

#include "lib/base/strings.h"
#include "lib/base/url.h"

namespace skerry::peers {
namespace {

constexpr char kWireVersion = 1;
constexpr size_t kHeadBytes = 4;

size_t length_in(std::string_view head) {
  size_t length = 0;
  for (size_t i = 0; i < kHeadBytes; ++i) length = length << 8 | static_cast<uint8_t>(head[i]);
  return length;
}

std::string take_field(std::string_view& rest) {
  if (rest.empty()) return "";
  std::string field(rest.substr(1, static_cast<uint8_t>(rest[0])));
  rest.remove_prefix(1 + field.size());
  return field;
}

}  // namespace

std::string encode_hello(const Hello& hello) {
  std::string frame{kWireVersion, static_cast<char>(hello.channel)};
  for (const std::string& field : {hello.address, hello.machine, std::to_string(hello.seniority)})
    frame += static_cast<char>(field.size()) + field;
  return frame;
}

std::optional<Hello> parse_hello(std::string_view frame) {
  if (frame.size() < 3 || frame[0] != kWireVersion) return std::nullopt;
  const size_t channel = static_cast<uint8_t>(frame[1]), length = static_cast<uint8_t>(frame[2]);
  if (channel >= raft::kChannels || frame.size() < 3 + length) return std::nullopt;
  frame.remove_prefix(2);
  Hello hello{static_cast<raft::Channel>(channel), take_field(frame)};
  hello.machine = take_field(frame);
  hello.seniority = parse_int(take_field(frame)).value_or(0);
  return hello;
}

std::optional<Endpoint> parse_endpoint(std::string_view address) {
  const size_t colon = address.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = address.substr(0, colon);
  const bool brackets = host.starts_with('[') && host.ends_with(']');
  if (brackets) host = host.substr(1, host.size() - 2);
  const auto ip = IpAddress::parse(host);
  const int64_t port = parse_int(address.substr(colon + 1)).value_or(0);
  if (!ip || ip->is_v4() == brackets || port < 1 || port > 65535) return std::nullopt;
  return Endpoint{*ip, static_cast<uint16_t>(port)};
}

std::string endpoint_text(const Endpoint& endpoint) {
  return url_host(endpoint.ip.str()) + ":" + std::to_string(endpoint.port);
}

std::string frame_head(size_t length) {
  return {static_cast<char>(length >> 24), static_cast<char>(length >> 16), static_cast<char>(length >> 8),
          static_cast<char>(length)};
}

bool FrameReader::take(std::string_view bytes, const size_t& bound,
                       const std::function<bool(std::string_view)>& frame) {
  const bool goes_on = !held_.empty();
  if (goes_on) bytes = held_.append(bytes);
  const size_t all = bytes.size();
  while (bytes.size() >= kHeadBytes) {
    const size_t length = length_in(bytes);
    if (length > bound) return false;
    if (bytes.size() - kHeadBytes < length) break;
    if (!frame(bytes.substr(kHeadBytes, length))) return false;
    bytes.remove_prefix(kHeadBytes + length);
  }
  if (!goes_on || bytes.size() < all) std::string(bytes).swap(held_);  // the room of a large frame goes with it
  return true;
}

}  // namespace skerry::peers
