// Kernel modules that a node needs, loaded with the host's modprobe.
#pragma once

#include <string>

namespace skerry::network {

// Loads the modules that the kernel does not load on demand. A failure is logged; the host checks report what is then
// missing. Loading br_netfilter does not change how the host's other bridges are filtered.
void load_modules();

// Whether br_netfilter is loaded or built in, so that a bridge can pass its IP packets to netfilter.
bool has_bridge_netfilter();
// Whether load_modules() would find br_netfilter. Changes nothing.
bool can_load_bridge_netfilter();
// Passes the IP packets of all bridges to netfilter, which CNI plugins expect. restore_sysctls() undoes it.
void filter_all_bridges(const std::string& state_dir);

}  // namespace skerry::network
