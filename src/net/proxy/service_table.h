// ServiceTable: the nftables table that leads packets for frontends to their backends, and the changes to it. Pure.
//
// A cluster IP with up to 32 backends and no session affinity is only elements of sets and maps. It has no chain,
// because the kernel validates every chain of a table again whenever one of them gets a rule.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "net/podnet/nftables.h"
#include "net/proxy/dataplane.h"

namespace skerry::proxy {

class ServiceTable {
 public:
  using Services = std::map<std::string, std::vector<Frontend>>;

  explicit ServiceTable(NftablesOptions options) : options_(std::move(options)) {}

  void set(const std::string& service, const std::vector<Frontend>& frontends);  // none: it is gone
  const std::vector<Frontend>& frontends_of(const std::string& service) const;
  const Services& services() const { return services_; }

  network::Table take_whole();
  // What has changed since either of the two was called. It looks only at the Services that were set.
  network::TableChange take_change();

 private:
  // What one Service adds to the chains that all share.
  struct SharedRules {
    std::vector<network::Rule> gate, open_ports, refused;
    std::vector<network::Rule> inside[2], services[2];  // the second: at the node's own addresses
    std::set<IpAddress> pool_addresses;
    bool operator==(const SharedRules&) const = default;
  };
  // One of the sets that all Services share.
  struct SharedSet {
    enum Kind : uint8_t { kChained, kMapped, kUnserved, kHairpins, kBackends } kind = kChained;
    bool v4 = true;
    uint32_t slot = 0;  // of kBackends, which has the first, second, ... backend of each frontend
    network::Set declaration() const;
    auto operator<=>(const SharedSet&) const = default;
  };
  class ServicePlan;
  class SharedPlan;
  class ElementChanges;

  void count_hairpins(const std::map<IpAddress, int>& changes, ElementChanges& elements);

  const NftablesOptions options_;
  Services services_;
  Services previous_;  // of those that were set since the last take

  // As last taken.
  std::map<std::string, SharedRules> shared_rules_;  // only of the Services that have some
  std::map<SharedSet, int> set_sizes_;               // only of those that are not empty
  std::map<IpAddress, int> backend_users_;           // how many Services have each address
  network::Table shared_;                            // without elements
};

}  // namespace skerry::proxy
