// The API of `skerry hub keys`: GET returns the status, and POST {"action": "rotate" | "retire", "force": bool} takes a
// step of a rotation and returns the new status.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/hub/identity.h"
#include "kube/client/api_route.h"

namespace skerry::fleet {

inline constexpr char kHubKeysPath[] = "/v1-skerry/hub/keys";

struct SiteTrust {
  std::string name{};
  std::string key_ids{};  // as it last reported them; empty if its version cannot rotate keys
  bool online = false;
};

// {active, next, sites, lacking: [{name, reason, message}]}, where `lacking` has the sites without the newest keys.
Json key_status(const HubIdentity& identity, std::span<const SiteTrust> sites);
// Conflict if some site lacks the new keys.
Status check_may_retire(const Json& status);

client::ApiRoute hub_keys_route(std::shared_ptr<client::AddOnSlot<Hub>> hub);

}  // namespace skerry::fleet
