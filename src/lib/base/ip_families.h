// Lists with an address, or a range, of each family: what settings say and nodes are told. The first is the primary.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/ip_address.h"
#include "lib/base/strings.h"

namespace skerry {

inline const IpAddress& address_of(const IpAddress& address) { return address; }
inline const IpAddress& address_of(const IpRange& range) { return range.address; }
// As the API calls it.
inline const char* family_name(const IpAddress& address) { return address.is_v4() ? "IPv4" : "IPv6"; }

// "10.42.0.0/16,fd00:42::/56", of IpRange or IpAddress. BadRequest, also for none and for two of one family.
template <class T>
Result<std::vector<T>> parse_per_family(std::string_view text) {
  std::vector<T> all;
  for (std::string_view word : split(text, ',')) {
    auto one = T::parse(trim(word));
    if (!one) return one.error();
    if (address_of(*one).unmapped() != address_of(*one))
      return Error(Reason::kBadRequest, in_quotes(word) + " is IPv4 in the form of IPv6");
    for (const T& earlier : all)
      if (address_of(earlier).bits() == address_of(*one).bits())
        return Error(Reason::kBadRequest, in_quotes(text) + " has two of " + family_name(address_of(earlier)));
    all.push_back(*one);
  }
  return all;
}

// The first that is of the family of `like`; null: none is.
template <class T>
const T* of_family(const std::vector<T>& all, const IpAddress& like) {
  for (const T& one : all)
    if (address_of(one).bits() == like.bits()) return &one;
  return nullptr;
}

template <class T>
std::vector<std::string> texts_of(const std::vector<T>& all) {
  std::vector<std::string> texts;
  for (const T& one : all) texts.push_back(one.str());
  return texts;
}

}  // namespace skerry
