// A pod that is being resized has two sizes: what its spec asks for, and what its status says it has.
#pragma once

#include "kube/api/field_errors.h"
#include "kube/api/pod.h"

namespace skerry::api {

inline constexpr const char* kResizableLists[] = {"containers", "initContainers"};
// Where the status tells of the containers of one of these.
inline const char* statuses_of(std::string_view list) {
  return list == "containers" ? "containerStatuses" : "initContainerStatuses";
}

// The pod with the processor and memory in its spec that its status tells of.
Json pod_as_sized(Json pod);

// Of the subresource `resize`.
void validate_pod_resize(FieldErrors& errors, const Json& object, const Json& old);

}  // namespace skerry::api
