// Announcer: a machine's side of floating addresses. It takes part in their elections and puts those that it wins on
// their links. Threads: one of its own, which waits for nothing but the kernel.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "lib/base/ip_address.h"
#include "net/loadbalancer/election.h"
#include "net/loadbalancer/fitness.h"
#include "net/loadbalancer/lan.h"

namespace skerry::balancer {

class Announcer {
 public:
  using Addresses = std::map<IpAddress, bool>;     // all that are in use; true: this node can serve it
  using Nodes = std::map<IpAddress, std::string>;  // of the site, when it starts: those on its links ought to be heard

  struct Options {
    std::string node, instance;
    Owner owner = Owner::kNode;
    Nodes nodes{};
    std::function<void(Silence)> on_silence{};  // Called on the announcer's thread. May be empty.
    // Polled each second on the announcer's thread, so it must not block. If it is empty, the machine is always fit.
    std::function<Fitness(const IpAddress&)> fitness{};
  };

  static Result<std::unique_ptr<Announcer>> start(Options options, Addresses addresses);
  // Its addresses stay, and the others are asked to wait ten seconds for the next run.
  virtual ~Announcer() = default;
  virtual void set(Addresses addresses) = 0;
};

}  // namespace skerry::balancer
