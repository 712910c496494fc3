// What becomes of a namespace's objects when they are restored, and the pod that holds volumes. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::backup {

// An annotation of a namespace or an object that a restore has created and still has to change.
inline constexpr const char* kRestorePending = "skerry.io/restore-pending";

std::string name_of(const Json& object);
// "Deployment.apps"; in the core group "Service".
std::string kind_of(const Json& object);
// The node on which a claim's volume of local-path lies; empty for other claims.
std::string node_of_claim(const Json& claim);
bool is_synchronous_claim(const Json& claim);  // and bound
bool uses_claim(const Json& pod, const std::string& claim);
bool is_holder(const Json& pod);
bool has_running_container(const Json& pod);
// Whether its node refuses it a volume whose data is lost or being restored.
bool waits_for_data(const Json& pod);
// Whether a claim's data is lost or being restored.
bool lacks_data(const Json& claim);

// Those that are made again, in the order in which they are: without what has ended or is ending, and what
// controllers make of the others.
std::vector<const Json*> worth_restoring(const Json& objects);
// Whether it is among them. `selecting` has the names of the Services with a selector.
bool is_worth_restoring(const Json& object, const std::set<std::string>& selecting);
bool is_selecting_service(const Json& object);
// For namespace `to`, without what its cluster has given it: uid, status, owners, node, volume. A Service keeps its
// addresses only in its own namespace.
Json restored(Json object, const std::string& from, const std::string& to);
// For a StatefulSet whose partition holds back an update: its spec with the template of the pods below the partition,
// and no replicas. Null for other objects. `objects` are those of the backup.
Json spec_before_partitioned_update(const Json& object, const Json& objects);
// The PersistentVolume that an administrator has created for a claim, or an empty string. Without its name, the claim
// could bind to the data of another one. A copy in another namespace keeps only a name that the user has chosen.
std::string static_volume_of(const Json& claim, bool is_copy);
// Removes the addresses and node ports that the API server's refusal names, or all if it names none. False if the
// Service has none left.
bool drop_refused_allocations(Json& service, std::string_view refusal);

// Where the pods that use any of these claims may run: nodeSelector, tolerations and affinity of a pod's spec, with a
// liking for `node`.
Json placement_of(const Json& objects, const std::vector<std::string>& claims, const std::string& node);

// Past the scheduler: the node may be cordoned, and a claim may be for one pod only.
Json placement_on(const std::string& node);
// Wherever the scheduler finds the volumes. It tolerates no NoExecute taint, which a node that is down has.
Json placement_anywhere();

// kube/api/volume_copy.h. Its volumes are "v0", "v1", ... Admission may want either kind of each.
struct HolderKind {
  bool as_root = true, with_resources = false;
};
Json holder_pod(const std::vector<std::string>& claims, const Json& placement, HolderKind kind);

}  // namespace skerry::backup
