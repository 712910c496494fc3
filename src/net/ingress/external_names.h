// The addresses of ExternalName backends. Each node resolves them itself, because names in a LAN differ between sites.
#pragma once

#include <set>

#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "net/ingress/setup.h"

namespace skerry::ingress {

// The addresses that the target's namespace may call, by the rule for calls made for a tenant; an error if there is
// none. Addresses that `is_of_cluster` (nodes, pods, Services) have to be listed exactly. Pure.
Result<std::vector<Endpoint>> external_endpoints(const Target& target, const std::vector<IpAddress>& addresses,
                                                 const std::function<bool(const IpAddress&)>& is_of_cluster);

// Looks names up on threads of its own, and again every half minute. For one thread at a time.
class ExternalNames {
 public:
  // `changed` is called from any thread.
  ExternalNames(const Clock& clock, std::function<void()> changed)
      : changed_(std::move(changed)), executor_(4, clock, "ingress-names") {}

  // None until the first lookup has ended. If a later one fails, the earlier addresses stay.
  std::optional<std::vector<IpAddress>> addresses_of(const std::string& host);
  void keep_only(const std::set<std::string>& hosts);

 private:
  struct Entry {
    std::optional<std::vector<IpAddress>> addresses;
  };
  void look_up(const std::string& host, const std::weak_ptr<Guarded<Entry>>& wanted);

  const std::function<void()> changed_;
  std::map<std::string, std::shared_ptr<Guarded<Entry>>> entries_;
  Executor executor_;  // last, so that it stops first
};

}  // namespace skerry::ingress
