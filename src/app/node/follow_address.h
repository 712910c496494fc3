// FollowAddress: tells when this machine has another address than before, as DHCP or another network gives it.
// While the machine has none, the last one stays usable inside it (net/podnet/held_addresses.h).
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "lib/base/ip_address.h"
#include "lib/os/host_watch.h"
#include "net/podnet/links.h"

namespace skerry::app {

class FollowAddress {
 public:
  // `moved` is called with each new address, on the thread of `host`. With --node-ip there is nothing to follow.
  FollowAddress(os::HostWatch& host, const Options& options, const Layout& layout, std::vector<IpRange> pods,
                std::string ip, std::function<void(const std::string& ip)> moved);
  ~FollowAddress();

 private:
  void look();
  bool is_virtual_ip(const std::string& ip) const;
  void hold(const std::string& ip) const;

  const Options& options_;
  const Layout layout_;
  const std::vector<IpRange> pods_;  // the cluster's: an address of each of their families is followed
  std::string ip_;                   // used by the watch's thread alone
  network::LinkAddress last_seen_;   // likewise: the first address of ip_
  const std::function<void(const std::string&)> moved_;
  os::HostWatch::Subscription subscription_;
};

}  // namespace skerry::app
