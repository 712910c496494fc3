// Where the addresses lead that other nodes still have for pods which were stopped on site. Pure.
//
// Other nodes know what the API says of a pod. Such an address is kept from when the pod is held until the API has not
// named it for a while, whichever pods come and go here meanwhile.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kube/api/object.h"
#include "lib/base/clock.h"
#include "net/podnet/forwarder.h"

namespace skerry::onsite {

// The boxes of a site do not find their server again at the same moment: with a small budget one looks for it only
// every five minutes (docs/edge/metered-links.md).
inline constexpr seconds kOthersFollow{600};

struct OldAddress {
  std::string kin;                  // what the pods have in common that can answer for it
  std::string pod;                  // the uid of the one that does; may be empty
  std::optional<MonoTime> until{};  // once the API does not name it any more
};
using OldAddresses = std::map<std::string, OldAddress>;  // by a pod's addresses, with a comma

// `of_api`: the node's pods as the API has them; `held`: the uids of those that are kept from running; `running`: the
// pods as they are here, by uid.
OldAddresses next_old_addresses(OldAddresses old, const std::vector<api::ObjectPtr>& of_api,
                                const std::set<std::string>& held, const std::map<std::string, Json>& running,
                                MonoTime now);

network::Forwards forwards_of(const OldAddresses& old);

// Without `until`: after a start that time begins anew.
std::string write_old_addresses(const OldAddresses& old);
OldAddresses read_old_addresses(const std::string& text);

}  // namespace skerry::onsite
