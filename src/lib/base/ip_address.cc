#include "lib/base/ip_address.h"

#include <arpa/inet.h>

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry {
namespace {

struct Number {
  uint64_t high = 0, low = 0;
};

Number shifted_left(Number n, int by) {
  if (by >= 128) return {};
  if (by >= 64) return {n.low << (by - 64), 0};
  return by == 0 ? n : Number{n.high << by | n.low >> (64 - by), n.low << by};
}

Number shifted_right(Number n, int by) {
  if (by >= 128) return {};
  if (by >= 64) return {0, n.high >> (by - 64)};
  return by == 0 ? n : Number{n.high >> by, n.low >> by | n.high << (64 - by)};
}

// The bits that differ within a range: the last `count`.
Number last_bits(int count) {
  const Number end = shifted_left({~uint64_t{0}, ~uint64_t{0}}, count);
  return {~end.high, ~end.low};
}

Error no_address(std::string_view text, const char* kind) {
  return {Reason::kBadRequest, "\"" + std::string(text) + "\" is no " + kind};
}

Result<IpRange> parse_range(std::string_view text, Result<IpAddress> (*parse)(std::string_view)) {
  const size_t slash = text.find('/');
  IpRange out(TRY(parse(text.substr(0, slash))));
  if (slash == std::string_view::npos) return out;
  const auto bits = parse_int(text.substr(slash + 1));
  if (!bits || *bits < 0 || *bits > out.bits) return no_address(text, "network");
  out.bits = static_cast<int>(*bits);
  return out;
}

}  // namespace

IpAddress IpAddress::from_bytes(std::string_view bytes) {
  if (bytes.size() != 4 && bytes.size() != 16) return {};
  Number n;
  for (const char c : bytes) {
    n = shifted_left(n, 8);
    n.low |= static_cast<unsigned char>(c);
  }
  return {static_cast<int>(bytes.size()) * 8, n.high, n.low};
}

std::string IpAddress::bytes() const {
  std::string out;
  for (int shift = bits_ - 8; shift >= 0; shift -= 8)
    out += static_cast<char>(shifted_right({high_, low_}, shift).low & 0xff);
  return out;
}

Result<IpAddress> IpAddress::parse_v4(std::string_view text) {
  const std::string copy(text.substr(0, INET6_ADDRSTRLEN));
  char bytes[4];
  if (copy.size() != std::char_traits<char>::length(copy.c_str()) || inet_pton(AF_INET, copy.c_str(), bytes) != 1)
    return no_address(text, "IPv4 address");
  return from_bytes({bytes, sizeof bytes});
}

Result<IpAddress> IpAddress::parse(std::string_view text) {
  if (auto v4 = parse_v4(text)) return v4;
  const std::string copy(text.substr(0, INET6_ADDRSTRLEN));
  char bytes[16];
  if (copy.size() != std::char_traits<char>::length(copy.c_str()) || inet_pton(AF_INET6, copy.c_str(), bytes) != 1)
    return no_address(text, "IP address");
  return from_bytes({bytes, sizeof bytes});
}

std::string IpAddress::str() const {
  if (bits_ == 0) return "";
  char text[INET6_ADDRSTRLEN];
  return inet_ntop(is_v4() ? AF_INET : AF_INET6, bytes().data(), text, sizeof text);
}

IpAddress IpAddress::unmapped() const {
  return bits_ == 128 && high_ == 0 && low_ >> 32 == 0xffff ? v4(static_cast<uint32_t>(low_)) : *this;
}

IpAddress IpAddress::first_of(int bits) const {
  const Number others = last_bits(bits_ - bits);
  return {bits_, high_ & ~others.high, low_ & ~others.low};
}

IpAddress IpAddress::last_of(int bits) const {
  const Number others = last_bits(bits_ - bits);
  return {bits_, high_ | others.high, low_ | others.low};
}

IpAddress IpAddress::plus(uint64_t n, int shift) const {
  const Number step = shifted_left({0, n}, shift);
  const uint64_t low = low_ + step.low, high = high_ + step.high + (low < step.low ? 1 : 0);
  return is_v4() ? v4(static_cast<uint32_t>(low)) : IpAddress(bits_, high, low);
}

uint64_t IpAddress::minus(const IpAddress& from, int shift) const {
  return shifted_right({high_ - from.high_ - (low_ < from.low_ ? 1 : 0), low_ - from.low_}, shift).low;
}

Result<IpRange> IpRange::parse(std::string_view text) { return parse_range(text, IpAddress::parse); }
Result<IpRange> IpRange::parse_v4(std::string_view text) { return parse_range(text, IpAddress::parse_v4); }

}  // namespace skerry
