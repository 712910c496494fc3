// A hold is kept in the site's cluster. The hub passes the last one that was reported on to a replacement machine.
#pragma once

#include "delivery/fleet/site/site.h"

namespace skerry::fleet {

// `hold` is from the hub's welcome, and null if there is none. A hold that was set on this machine stays.
inline Status inherit_hold(client::Client& client, const Json& hold) {
  if (json::str(hold, "reason").empty()) return {};
  Json map;
  map["metadata"]["name"] = kHoldMap;
  for (const char* key : {"reason", "until"})
    if (const std::string text = json::str(hold, key); !text.empty()) map["data"][key] = text;
  const auto created = client.create(api::kConfigMaps, "kube-system", std::move(map));
  return created || created.error().is(Reason::kAlreadyExists) ? Status() : created.error();
}

}  // namespace skerry::fleet
