// Writes a pod's /etc/hosts, /etc/resolv.conf and /etc/hostname, and updates them when the host's files change.
#pragma once

#include "node/pods/pod_sync.h"

namespace skerry::agent {

// A file that a container of the present sandbox has edited, as VPN clients do, is left alone.
Status write_network_files(const PodSync& sync);

}  // namespace skerry::agent
