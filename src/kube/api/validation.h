// Validation: the rules of Kubernetes an object must keep, beyond its structure. Failures are Invalid (422) errors
// with causes as Kubernetes words them. Objects are decoded and defaulted.
#pragma once

#include "kube/api/resource.h"
#include "lib/base/result.h"

namespace skerry::api {

// `warnings` get what the client is to be warned of: deprecated fields, kinds and fields that nothing acts on.
Status validate_create(const Resource& resource, const Json& object, std::vector<std::string>* warnings = nullptr);
// `subresource`: "" (the object itself), "status", "scale", "ephemeralcontainers", "resize", ...
Status validate_update(const Resource& resource, const Json& object, const Json& old, std::string_view subresource = "",
                       std::vector<std::string>* warnings = nullptr);

// Is that a name the resource's objects may have? Empty if so, else what is wrong (for pod names, paths and such).
std::string name_problem(const Resource& resource, std::string_view name);

}  // namespace skerry::api
