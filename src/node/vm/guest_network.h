// Gives a pod's IPv4 address to its guest.
//
//     node -- eth0 (proxy ARP) -- the pod's namespace routes -- tap0 (proxy ARP) -- QEMU
//
// The address stays on eth0, so that the pod network, or a CNI plugin, finds what it set up. Only its local route is
// replaced by a route to the tap device. Unlike a bridge, this needs no kernel module but tun, lets the guest keep one
// MAC address on every node, and keeps DHCP and other broadcasts from crossing in either direction.
#pragma once

#include <sys/types.h>

#include <string>

#include "lib/base/result.h"
#include "node/vm/dhcp.h"

namespace skerry::vm {

// Idempotent. `owner` may attach to the tap device without any capability. The lease has no names yet.
Result<Lease> route_pod_address_to_guest(const std::string& netns_path, const IpAddress& pod_ip, uid_t owner);

}  // namespace skerry::vm
