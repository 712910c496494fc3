// Machine: a Node, as those see it who send clients from outside there: load balancers, Ingresses, Gateways.
#pragma once

#include <string>
#include <vector>

#include "kube/api/object.h"
#include "lib/base/ip_address.h"

namespace skerry::api {

struct Machine {
  std::string name;
  std::vector<IpAddress> addresses;  // internal ones before external ones; only what may be a machine's
  bool ready = true;
  bool balances = true;  // no label excludes it from load balancers

  static Machine of(const Object& node);
  // The one to tell clients. None, if it has none of that family.
  IpAddress outermost(bool v4) const;
  bool operator==(const Machine&) const = default;
};

}  // namespace skerry::api
