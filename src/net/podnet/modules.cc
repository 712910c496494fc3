#include "net/podnet/modules.h"

#include <unistd.h>

#include <vector>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/tools.h"
#include "net/podnet/sysctls.h"

namespace skerry::network {
namespace {

// The kernel loads each of these at its first use, unless an administrator has disabled that.
constexpr const char* kOnDemandModules[] = {
    "overlay",         "bridge",     "veth",          "vxlan",     "nf_conntrack", "nf_conntrack_netlink",
    "nf_nat",          "nft_nat",    "nft_chain_nat", "nft_masq",  "nft_ct",       "nft_fib_inet",
    "nft_reject_inet", "nft_numgen", "xt_mark",       "nft_compat"};

std::string bridge_sysctl(const char* tables) { return std::string("/proc/sys/net/bridge/bridge-nf-call-") + tables; }

bool kernel_loads_modules() {
  const std::string helper(trim(os::read_file("/proc/sys/kernel/modprobe", 512).value_or("")));
  return helper.ends_with("modprobe") && ::access(helper.c_str(), X_OK) == 0;
}

}  // namespace

bool has_bridge_netfilter() { return os::exists(bridge_sysctl("iptables")); }

bool can_load_bridge_netfilter() {
  return os::exists("/proc/modules") && !os::exists("/sys/module/br_netfilter") &&
         os::run_tool({"modprobe", "-n", "br_netfilter"}).has_value();
}

void load_modules() {
  if (!os::exists("/proc/modules")) return;
  if (!kernel_loads_modules())
    for (const std::string name : kOnDemandModules)
      if (!os::exists("/sys/module/" + name))
        if (const Status loaded = os::run_tool({"modprobe", name}); !loaded)
          LOG_DEBUG("network", "cannot load the module " << name << ": " << loaded.error().message);
  if (has_bridge_netfilter()) return;
  if (const Status loaded = os::run_tool({"modprobe", "br_netfilter"}); !loaded) {
    LOG_WARN("network", "cannot load the module br_netfilter: " << loaded.error().message);
    return;
  }
  // The module starts with filtering enabled for every bridge, so a FORWARD policy of DROP would cut off the host's
  // virtual machines. Skerry's bridge enables filtering for itself.
  for (const char* tables : {"iptables", "ip6tables", "arptables"}) set_sysctl(bridge_sysctl(tables), "0");
}

void filter_all_bridges(const std::string& state_dir) {
  if (!has_bridge_netfilter()) return;
  for (const char* tables : {"iptables", "ip6tables"}) set_sysctl(bridge_sysctl(tables), "1", state_dir);
}

}  // namespace skerry::network
