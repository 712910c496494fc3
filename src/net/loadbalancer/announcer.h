// Announcer: a node's side of the addresses of pools. It takes part in their elections and puts those that it wins on
// their links. Threads: one of its own, which waits for nothing but the kernel.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "lib/base/ip_address.h"

namespace skerry::balancer {

class Announcer {
 public:
  using Addresses = std::map<IpAddress, bool>;     // all that are in use; true: this node can serve it
  using Nodes = std::map<IpAddress, std::string>;  // of the site, when it starts: those on its links ought to be heard

  // `silence` is told, on the announcer's thread, which nodes are not heard any more.
  static Result<std::unique_ptr<Announcer>> start(std::string node, const std::string& instance, Addresses addresses,
                                                  Nodes nodes, std::function<void(std::set<std::string>)> silence);
  // Its addresses stay, and the others are asked to wait ten seconds for the next run.
  virtual ~Announcer() = default;
  virtual void set(Addresses addresses) = 0;
};

}  // namespace skerry::balancer
