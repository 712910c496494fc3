// Pools: the addresses that the administrator has set aside for LoadBalancer Services
// (docs/networking/load-balancers.md). Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/base/ip_address.h"
#include "lib/json/json.h"

namespace skerry::balancer {

inline constexpr char kPoolsNamespace[] = "kube-system", kPoolsName[] = "skerry-address-pools";

struct Pool {
  struct Span {
    IpAddress first, last;
  };
  std::vector<Span> spans;
  std::vector<std::string> namespaces;  // who may use it; none: all
  std::string problem;                  // with one, nothing else counts

  bool contains(const IpAddress& address) const;
  bool is_open_to(const std::string& ns) const;
};
using Pools = std::map<std::string, Pool>;

// From the data of the ConfigMap: a pool for each key. `internal`: the ranges of pods and Services.
Pools parse_pools(const Json& data, const std::vector<IpRange>& internal);

}  // namespace skerry::balancer
