// WireGuard: keys and peers of the kernel's device, by generic netlink (linux/wireguard.h). Keys are 32 bytes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "lib/base/ip_address.h"
#include "lib/base/result.h"

namespace skerry::network {

inline constexpr uint16_t kWireGuardPort = 51820;

std::string new_private_key();
std::string public_key_of(const std::string& private_key);  // empty if that is none

struct WireGuardPeer {
  std::string key;
  IpAddress end;  // none: it has to speak first
  std::vector<IpRange> pods;
};

class WireGuard {
 public:
  // Changes only what differs, so sessions go on. The kernel answers a peer where its last packet came from; that
  // stays, unless `end` has changed since the last call.
  Status set(int index, const std::string& private_key, const std::vector<WireGuardPeer>& peers);

 private:
  std::map<std::string, IpAddress> ends_;  // by key, as last told
};

}  // namespace skerry::network
