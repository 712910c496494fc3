#include "lib/resolver/address.h"

#include <net/if.h>

#include "lib/base/strings.h"

namespace skerry::resolver {

std::optional<Address> Address::parse(std::string_view text) {
  const size_t percent = text.find('%');
  const auto ip = IpAddress::parse(text.substr(0, percent));
  if (!ip) return std::nullopt;
  if (percent == text.npos) return Address{*ip};
  if (ip->is_v4() || percent + 1 == text.size()) return std::nullopt;
  return Address{*ip, std::string(text.substr(percent + 1))};
}

std::string Address::str() const { return interface.empty() ? ip.str() : ip.str() + "%" + interface; }

bool Address::is_loopback() const {
  const IpAddress plain = ip.unmapped();
  return plain.is_v4() ? plain.bytes()[0] == 127 : plain.str() == "::1";
}

bool Address::is_link_local() const { return ip.bits() == 128 && ip.first_of(10).str() == "fe80::"; }

uint32_t Address::interface_index() const {
  if (interface.empty()) return 0;
  if (const auto number = parse_int(interface)) return static_cast<uint32_t>(*number);
  return ::if_nametoindex(interface.c_str());
}

}  // namespace skerry::resolver
