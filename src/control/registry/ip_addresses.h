// IpAddresses: the IPAddress objects that show which Service has which cluster IP.
//
// Each is written and deleted in the transaction of its Service: it costs no commit of its own, and is never out of
// date. What decides who has an address is its claim (claims.h); an IPAddress that somebody else made keeps its address
// from Services. Thread-safe.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "control/registry/claims.h"
#include "control/registry/companion.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"

namespace skerry::registry {

class IpAddresses final : public Companion {
 public:
  static constexpr std::string_view kCollection = "ipaddresses.networking.k8s.io";
  using Find = std::function<api::ObjectPtr(std::string_view address)>;
  // All outlive it.
  IpAddresses(Find find, const Claims& claims, const Clock& clock, Random& random)
      : find_(std::move(find)), claims_(claims), clock_(clock), random_(random) {}

  // Forbidden: an IPAddress is deleted whose Service has it, or is made for another than who has its address.
  Status add_to(store::Transaction& transaction, const ObjectWrite& write) const override;

  // Whom the object for this address names, as claims name him; "": there is no object.
  std::string parent(const std::string& address) const;

 private:
  const Find find_;
  const Claims& claims_;
  const Clock& clock_;
  Random& random_;
};

}  // namespace skerry::registry
