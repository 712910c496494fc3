// A cluster that is made of another one's snapshot, and that nobody of the old one gets into.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "lib/json/json.h"
#include "store/store/store.h"

namespace skerry::backup {

// The Secret in kube-system through which the servers of one site share their key for the hub.
inline constexpr const char* kSiteKeySecret = "skerry-site-key";

// Edits the objects under a prefix such as "secrets/". An object that `change` sets to null is deleted.
Status change_objects(store::Store& store, const std::string& prefix, const std::function<void(Json&)>& change);

// Takes out of a store that nobody serves what ties it to the machines and credentials of its cluster: nodes and their
// passwords, a site's status, join tokens, requests for certificates, and the tokens in service accounts' Secrets,
// which are made anew. The namespace kube-system gets `identity` as its uid. `site_keys` are the old cluster's, of
// the snapshot and of the disk.
Status give_new_identity(store::Store& store, const std::string& identity, std::vector<std::string> site_keys);

}  // namespace skerry::backup
