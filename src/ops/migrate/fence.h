// Closes k3s's API port to everybody but the migration, so that no write is acknowledged after the objects are copied.
//
// The rules are in an nftables table of their own. They outlast this process, but not a reboot.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"
#include "lib/http/detour.h"

namespace skerry::migrate {

// New connections are refused, and established ones get no more responses.
Status close_api_port(uint16_t port);
Status open_api_port();  // It is no error if the port is open.

// Connections to `url` that pass the rules. Null unless its host is an IP address or localhost.
http::FindDetour detour_through_fence(const std::string& url);

// True only if the host refuses the connection. A host that does not answer may still serve others.
bool refuses_connections(const std::string& address, uint16_t port);

}  // namespace skerry::migrate
