// Wake-on-LAN: the setting of a network interface, and magic packets.
//
// A packet is a broadcast frame with the EtherType 0x0842, which no IP firewall or route affects. The sender's node
// name follows the pattern, where a network card ignores it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/os/fd.h"

namespace skerry::wake {

struct Interface {
  std::string name;
  int index = 0;
};
// The interfaces that can broadcast and have a subnet with one of the addresses. Those that have it as their own come
// first.
std::vector<Interface> interfaces_for(const std::vector<std::string>& addresses);

// Returns the interface's MAC address, as in "02:00:5e:10:00:01". It fails unless the driver confirms the setting.
Result<std::string> enable_magic_packets(const Interface& interface);

// Empty if `mac` is not a MAC address.
std::string magic_packet(std::string_view mac, std::string_view sender);
// Nothing unless it is a packet of magic_packet() for that address.
std::optional<std::string> sender_of(std::string_view packet, std::string_view mac);

Status broadcast(const Interface& interface, const std::string& packet);
Result<os::Fd> listen_on(const Interface& interface);
// The senders of the packets that have arrived. It does not wait.
std::vector<std::string> receive_senders(const os::Fd& listener, std::string_view mac);

}  // namespace skerry::wake
