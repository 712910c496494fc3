// How well a machine can serve a floating address. The node's components report it, and the announcers poll it.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace skerry::balancer {

enum class Fitness : uint8_t {
  kUnfit,     // The machine does not hold the address.
  kImpaired,  // It holds the address only while no fit machine can.
  kFit,
};

// Thread-safe. A component is fit until it reports otherwise, so that a restart of Skerry moves no address.
struct NodeFitness {
  std::atomic<Fitness> pod_network{Fitness::kFit}, ingress_proxy{Fitness::kFit};

  Fitness for_ingress() const { return std::min(pod_network.load(), ingress_proxy.load()); }
};

}  // namespace skerry::balancer
