// The nftables table that decides which packets are Skerry's. It sets kAdmissionMark on them before the host's filter
// chains and clears it after them, so that each of those chains needs only one rule, which never changes. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "net/podnet/between_nodes.h"
#include "net/podnet/nftables.h"

namespace skerry::network {

struct Admission {
  std::string instance;
  Backend backend = Backend::kVxlan;
  std::vector<IpRange> pods{};  // the cluster's ranges
  std::set<IpAddress> nodes{};  // the addresses of the other nodes
  std::set<uint16_t> ports{};   // TCP ports of the host on which Ingresses are served

  static Admission of(const std::string& instance, const Ways& ways, const std::set<uint16_t>& ports);
  uint16_t tunnel_port() const { return backend == Backend::kWireGuard ? kWireGuardPort : kVxlanPort; }
  friend bool operator==(const Admission&, const Admission&) = default;
};

Table admission_rules(const Admission& admission);

}  // namespace skerry::network
