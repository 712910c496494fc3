// Where an object is not as it should be, and where that does not count. Pure.
#pragma once

#include "delivery/gitops/applications/names.h"
#include "lib/json/json.h"

namespace skerry::gitops {

// The first fields in which two states of an object differ, status aside: [{path, live, wanted}]. The values of a
// Secret are never told, and with `secretive` none but the number of replicas.
Json differing_fields(const Json& live, const Json& wanted, bool secretive);

// Gives `wanted` the live values of fields that are left to others: those that `rules` (spec.ignore) name, and those
// that the cluster's own controllers fill in.
void leave_to_others(Json& wanted, const Json& live, const Json& rules);

// The JSON pointers that `rules`, which is spec.ignore, has for an object.
std::vector<std::string> ignored_paths(const ObjectId& id, const Json& rules);
// Likewise, the field managers whose fields are ignored.
std::vector<std::string> ignored_managers(const ObjectId& id, const Json& rules);
// Whether a rule has "/*" for it, or the empty pointer, which ignored_paths() leaves out.
bool is_ignored_whole(const Json& wanted, const Json& rules);
bool disables_drift_detection(const Json& object);  // in a HelmRelease
// The pointers that a HelmRelease ignores, and at which two manifests of an object differ.
std::vector<std::string> changed_paths(const Json& before, const Json& after, const Json& rules);
std::string pointer_step(std::string_view key);  // "/a~1b" for "a/b"

}  // namespace skerry::gitops
