// Claims: to which Service an address and port lead where several want them.
//
// The cluster's own (DNS) come first, then cluster addresses and node ports, then external addresses; among equals the
// older Service. Whoever comes later gets it when the earlier ones are gone. Not thread-safe.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "net/proxy/frontend.h"

namespace skerry::proxy {

class Claims {
 public:
  struct Share {
    std::string service;
    std::vector<Frontend> frontends;  // what is its own now
  };

  // Replaces what `service` wants; "" is the cluster itself. `since`: when the Service was made, as text that sorts.
  // Returns whose share has changed, and `service` itself, in the order in which to tell a data plane: who loses an
  // address comes before who gets it.
  std::vector<Share> set(const std::string& service, const std::string& since, std::vector<Frontend> wanted);

 private:
  struct Address {
    IpAddress ip;
    uint16_t port;
    uint8_t protocol;
    auto operator<=>(const Address&) const = default;
  };
  struct Claimant {
    int rank;
    std::string since, service;
    auto operator<=>(const Claimant&) const = default;
  };
  static Address address_of(const Frontend& f) { return {f.ip, f.port, f.protocol}; }
  Share share_of(const std::string& service) const;

  std::map<Address, std::map<Claimant, size_t>> claims_;  // the first has it; the frontend's place in `wanted`
  std::map<std::string, std::vector<Frontend>> wanted_;   // by service
};

}  // namespace skerry::proxy
