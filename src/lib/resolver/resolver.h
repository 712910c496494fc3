// Resolver: finds the addresses of a host name, without glibc's name service switch. README.md has the order of
// sources.
//
// Thread-safe. A lookup blocks its thread, and reads /etc/hosts and /etc/resolv.conf anew.
#pragma once

#include <string>
#include <string_view>

#include "lib/resolver/unicast.h"

namespace skerry::resolver {

class Resolver {
 public:
  // The addresses are in the order in which to try them.
  Lookup resolve(std::string_view name, Families families);

 private:
  Lookup find(const std::string& name, bool absolute, Families families);
  Lookup search(const std::string& name, Families families, const std::string& hostname, milliseconds limit);

  Unicast unicast_;
};

// The name servers of a host whose resolv.conf lists none: systemd-resolved if it runs, or 127.0.0.1 as in glibc.
std::vector<Address> default_servers();

// The rank of a destination, lowest first, given the source address that the kernel would use for it (none: no route).
// It is the part of RFC 6724 that matters in practice: IPv6 comes before IPv4 if the host has a matching address.
int destination_rank(const Address& destination, const IpAddress& source);

}  // namespace skerry::resolver
