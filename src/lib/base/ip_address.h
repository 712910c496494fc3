// IpAddress and IpRange: addresses of IPv4 and of IPv6, and networks of them, as values.
//
// Everything that handles addresses handles both; the families part only where the kernel is told (netlink, eBPF).
// Lists with one of each are in lib/base/ip_families.h, the form for sockets is in lib/os/socket_address.h.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry {

class IpAddress {
 public:
  constexpr IpAddress() = default;  // none, of neither family
  // "10.0.0.7" is 0x0a000007.
  static constexpr IpAddress v4(uint32_t number) { return {32, 0, number}; }
  // The 4 or 16 bytes that travel; none where there are more or fewer.
  static IpAddress from_bytes(std::string_view bytes);
  // BadRequest.
  static Result<IpAddress> parse(std::string_view text);
  static Result<IpAddress> parse_v4(std::string_view text);

  constexpr explicit operator bool() const { return bits_ != 0; }
  constexpr int bits() const { return bits_; }  // 32 or 128; 0: none
  constexpr bool is_v4() const { return bits_ == 32; }
  std::string bytes() const;
  std::string str() const;  // the one form that RFC 5952 leaves; empty: none

  // The IPv4 address in "::ffff:10.0.0.7", as sockets of both families tell it; any other as it is.
  IpAddress unmapped() const;
  // This one, with all but its first `bits` bits cleared, or set.
  IpAddress first_of(int bits) const;
  IpAddress last_of(int bits) const;
  // `n` steps of 2^`shift` further on, and how many such steps this is behind `from`.
  IpAddress plus(uint64_t n, int shift = 0) const;
  uint64_t minus(const IpAddress& from, int shift = 0) const;

  // IPv4 before IPv6, then by number.
  friend constexpr auto operator<=>(const IpAddress&, const IpAddress&) = default;

 private:
  friend struct std::hash<IpAddress>;
  constexpr IpAddress(int bits, uint64_t high, uint64_t low) : bits_(bits), high_(high), low_(low) {}
  int bits_ = 0;
  uint64_t high_ = 0, low_ = 0;  // one number of 128 bits; IPv4 has the low 32 of them
};

struct IpRange {
  IpAddress address;  // any in it
  int bits = 0;       // that all in it have in common

  constexpr IpRange() = default;
  constexpr IpRange(const IpAddress& a, int b) : address(a), bits(b) {}
  constexpr explicit IpRange(const IpAddress& one) : IpRange(one, one.bits()) {}
  // "10.42.0.0/16"; an address alone is a range of one. BadRequest.
  static Result<IpRange> parse(std::string_view text);
  static Result<IpRange> parse_v4(std::string_view text);

  IpAddress first() const { return address.first_of(bits); }
  IpAddress last() const { return address.last_of(bits); }
  bool contains(const IpAddress& a) const { return a.bits() == address.bits() && a.first_of(bits) == first(); }
  bool overlaps(const IpRange& other) const { return contains(other.address) || other.contains(address); }
  // Cut into ranges of /`longer`: that with this number.
  IpRange part(int longer, uint64_t index) const { return {first().plus(index, address.bits() - longer), longer}; }
  std::string str() const { return address.str() + "/" + std::to_string(bits); }
  friend auto operator<=>(const IpRange&, const IpRange&) = default;
};

}  // namespace skerry

template <>
struct std::hash<skerry::IpAddress> {
  size_t operator()(const skerry::IpAddress& a) const noexcept {
    return std::hash<uint64_t>()(a.high_ * 0x9e3779b97f4a7c15u ^ a.low_);
  }
};
