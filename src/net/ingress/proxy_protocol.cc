#include "net/ingress/proxy_protocol.h"

#include "lib/base/strings.h"
#include "net/ingress/sockets.h"

namespace skerry::ingress {
namespace {

constexpr std::string_view kProxyWord = "PROXY ", kProxySignature{"\r\n\r\n\0\r\nQUIT\n", 12};
constexpr size_t kLongestProxyLine = 107, kProxyFixedBytes = 16;
constexpr char kForItself = 0x20, kForAnother = 0x21, kTcpOver4 = 0x11, kTcpOver6 = 0x21;

uint16_t two_bytes_at(std::string_view bytes, size_t at) {
  return static_cast<uint16_t>(static_cast<unsigned char>(bytes[at]) << 8 | static_cast<unsigned char>(bytes[at + 1]));
}
std::string as_two_bytes(size_t number) { return {static_cast<char>(number >> 8), static_cast<char>(number)}; }

ProxyHeader parse_proxy_line(std::string_view bytes) {
  const size_t end = bytes.substr(0, kLongestProxyLine).find("\r\n");
  if (end == bytes.npos)
    return {bytes.size() < kLongestProxyLine ? ProxyHeader::State::kPartial : ProxyHeader::State::kBad};
  const auto words = split(bytes.substr(0, end), ' ');
  ProxyHeader header{ProxyHeader::State::kWhole, end + 2};
  if (words[1] == "UNKNOWN") return header;
  if (words.size() != 6 || (words[1] != "TCP4" && words[1] != "TCP6")) return {};
  Endpoint ends[2];
  for (size_t i = 0; i < 2; i++) {
    const auto address = IpAddress::parse(words[2 + i]);
    const int64_t port = parse_int(words[4 + i]).value_or(-1);
    if (!address || address->is_v4() != (words[1] == "TCP4") || port < 0 || port > UINT16_MAX) return {};
    ends[i] = {address->unmapped(), static_cast<uint16_t>(port)};
  }
  header.ends = {ends[0], ends[1]};
  return header;
}

ProxyHeader parse_proxy_block(std::string_view bytes) {
  if (bytes.size() < kProxyFixedBytes) return {ProxyHeader::State::kPartial};
  const char command = bytes[12], family = bytes[13];
  ProxyHeader header{ProxyHeader::State::kWhole, kProxyFixedBytes + two_bytes_at(bytes, 14)};
  if ((command != kForItself && command != kForAnother) || header.size > kMostProxyHeaderBytes) return {};
  if (bytes.size() < header.size) return {ProxyHeader::State::kPartial};
  if (command == kForItself || family == 0) return header;
  const size_t each = family == kTcpOver4 ? 4 : 16;
  if ((family != kTcpOver4 && family != kTcpOver6) || header.size < kProxyFixedBytes + 2 * each + 4) return {};
  const auto end = [&](size_t i) {
    return Endpoint{IpAddress::from_bytes(bytes.substr(kProxyFixedBytes + i * each, each)).unmapped(),
                    two_bytes_at(bytes, kProxyFixedBytes + 2 * each + 2 * i)};
  };
  header.ends = {end(0), end(1)};
  return header;
}

}  // namespace

ProxyHeader parse_proxy_header(std::string_view bytes) {
  if (bytes.starts_with(kProxyWord)) return parse_proxy_line(bytes);
  if (bytes.starts_with(kProxySignature)) return parse_proxy_block(bytes);
  const bool may_be = kProxyWord.starts_with(bytes) || kProxySignature.starts_with(bytes);
  return {may_be ? ProxyHeader::State::kPartial : ProxyHeader::State::kBad};
}

std::string write_proxy_header(int version, const Ends& ends) {
  const bool v4 = ends.from.address.is_v4() && ends.to.address.is_v4();
  const IpAddress from = v4 ? ends.from.address : mapped(ends.from.address);
  const IpAddress to = v4 ? ends.to.address : mapped(ends.to.address);
  if (version == 1) {
    return join({v4 ? "PROXY TCP4" : "PROXY TCP6", from.str(), to.str(), std::to_string(ends.from.port),
                 std::to_string(ends.to.port) + "\r\n"},
                " ");
  }
  const std::string said = from.bytes() + to.bytes() + as_two_bytes(ends.from.port) + as_two_bytes(ends.to.port);
  return std::string(kProxySignature) + kForAnother + (v4 ? kTcpOver4 : kTcpOver6) + as_two_bytes(said.size()) + said;
}

}  // namespace skerry::ingress
