// FollowAddress: tells when this machine has another address than before, as DHCP or another network gives it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "lib/base/ip_address.h"
#include "net/podnet/address_watch.h"

namespace skerry::app {

class FollowAddress {
 public:
  // `moved` is called with each new address, on a thread of its own. With --node-ip there is nothing to follow.
  FollowAddress(const Options& options, const Layout& layout, std::vector<IpRange> pods, std::string ip,
                std::function<void(const std::string& ip)> moved);

 private:
  void look();

  const Options& options_;
  const Layout layout_;
  const std::vector<IpRange> pods_;  // the cluster's: an address of each of their families is followed
  std::string ip_;                   // used by the watch's thread alone
  const std::function<void(const std::string&)> moved_;
  std::unique_ptr<network::AddressWatch> watch_;  // ends first
};

}  // namespace skerry::app
