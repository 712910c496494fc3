// A restored hub may have forgotten sites and revocations. It gives out no secret by itself until a user has checked
// it.
#pragma once

#include "delivery/fleet/replication/secret_data.h"
#include "kube/api/restored_hub.h"

namespace skerry::fleet {

inline constexpr char kRestoredMessage[] =
    "the hub was restored, and withholds secrets. Revoke sites and tokens again, approve Refused sites, and run "
    "`kubectl -n kube-system delete configmap skerry-hub-restored` there";

inline Status check_not_restored(client::Client& client) {
  if (!is_stored_object(TRY(read_or_new(client, api::kConfigMaps, api::kRestoredHubMap)))) return {};
  return Error(Reason::kConflict, kRestoredMessage);
}

}  // namespace skerry::fleet
