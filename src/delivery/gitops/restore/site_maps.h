// The ConfigMaps in kube-system that hold the state of a site's restores.
#pragma once

#include "kube/client/client.h"

namespace skerry::gitops {

// Null if there is no such ConfigMap.
Result<Json> data_of_site_map(client::Client& client, const char* name);
// A null value removes its key. The ConfigMap is created when it gets its first value. With `is_restore_state`, it has
// the label that the health model watches.
Status merge_into_site_map(client::Client& client, const char* name, const Json& data, bool is_restore_state = true);

}  // namespace skerry::gitops
