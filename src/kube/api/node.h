// Readers of Node objects that many modules need.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/json/json.h"

namespace skerry::api {

// Where the node is reached, the best first: its InternalIPs, then its ExternalIPs. The names among status.addresses
// (Hostname, InternalDNS, ExternalDNS) are there to be read: who connected to one would go wherever the node likes.
std::vector<std::string> machine_addresses(const Json& node);

// Who a node is as a user, in the group system:nodes: "system:node:<name>"; and the other way, empty for anybody else.
std::string user_of_node(std::string_view node);
std::string_view node_of_user(std::string_view user);

}  // namespace skerry::api
