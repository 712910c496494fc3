// The messages of a Multicast DNS query for addresses (RFC 6762). Pure; every read is bounded.
//
// c-ares' parser does not fit: these responses need not repeat the question, and use the top bit of the class.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/ip_address.h"

namespace skerry::resolver {

// `name` is valid, in lower case and has no trailing dot.
std::string write_mdns_query(uint16_t id, std::string_view name, bool ipv6);

// The addresses that a response with this id gives for `name`, up to the first malformed record.
std::vector<IpAddress> parse_mdns_response(std::string_view packet, uint16_t id, std::string_view name);

}  // namespace skerry::resolver
