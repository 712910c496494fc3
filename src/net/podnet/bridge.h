// Bridge: the link that a node's pods share, and the veth of each. Every call changes only what is not as it should be.
// Not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "net/podnet/links.h"

namespace skerry::network {

class Bridge {
 public:
  Bridge(const std::string& instance, std::string state_dir, Links& links);

  // With the first address of each range. `mtu` 0: as it is, where it is there.
  Status set_up(const std::vector<IpRange>& ranges, int mtu);
  // While it is withdrawn, set_up() removes the bridge's addresses and routes, so that the host can use them.
  void set_withdrawn(bool withdrawn) { withdrawn_ = withdrawn; }
  // After set_up(). The host's own packets need a route before nftables can translate them, so a Service range is
  // routed to the bridge for as long as no other route covers it.
  Status route_services(const std::vector<IpRange>& ranges);
  // `addresses`: one of each of the ranges.
  Status connect(const std::string& veth, const std::string& netns_path, const std::vector<IpAddress>& addresses);
  bool holds(const LinkInfo& veth) const { return veth.up && veth.master == index_ && veth.mtu == mtu_; }

 private:
  Status pin_mac(const LinkInfo& link, const std::string& derived);
  Status add_addresses();
  Status remove_addresses();
  Status make_veth(const std::string& veth, const std::string& netns_path, Links& inside, const IpAddress& first);

  const std::string name_, state_dir_;
  Links& links_;
  std::vector<IpRange> ranges_;
  std::string mac_;
  int index_ = 0, mtu_ = 1450;
  bool withdrawn_ = false;
};

}  // namespace skerry::network
