// What `helm install` and `kubectl create` accept and server-side apply refuses: unknown fields, and lists that repeat
// a key, such as the name of an environment variable or the number of a port. Pure.
#pragma once

#include <set>
#include <string>

#include "kube/api/apply/merge_type.h"

namespace skerry::gitops {

// Adds the path of each, such as ".spec.containers[0].port", to `paths`.
void remove_unknown_fields(const api::MergeType& type, Json& value, std::set<std::string>& paths,
                           const std::string& path = "");

// Keeps the last of the list entries with one key. False if no key was repeated.
bool remove_repeated_entries(const api::MergeType& type, Json& value);
// `merged` came from applying `wanted` without its repeated entries. Gives those lists all entries of `wanted` again.
void restore_repeated_entries(const api::MergeType& type, Json& merged, const Json& wanted);

}  // namespace skerry::gitops
