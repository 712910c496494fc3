// Unicast DNS through c-ares.
//
// c-ares sends, retransmits, falls back to TCP and parses. Skerry reads resolv.conf and chooses the servers itself,
// because c-ares' versions differ in both: each server gets a channel of its own.
#pragma once

#include <array>
#include <atomic>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/resolver/address.h"
#include "lib/resolver/host_files.h"

namespace skerry::resolver {

enum class Families { kBoth, kIpv4, kIpv6 };

struct Lookup {
  enum class Outcome { kFound, kNotFound, kServerFailure, kUnreachable };
  Outcome outcome = Outcome::kNotFound;
  std::vector<Address> addresses{};  // not empty if kFound
};

// Thread-safe.
class Unicast {
 public:
  // Queries the servers in order. The next one is added when the previous one fails or has not answered for a second
  // (for 100 ms if it did not answer last time either), and the first answer counts. A server that has recovered is
  // thus preferred again at once, which matters where only the first knows the site's names.
  Lookup query(const std::string& name, Families families, const ResolvConf& conf, milliseconds timeout);

 private:
  // By position in resolv.conf: the hash of the server's address if it did not answer last time, or 0.
  std::array<std::atomic<size_t>, ResolvConf::kMaxServers> unresponsive_{};
};

}  // namespace skerry::resolver
