// The body of a request to the eviction subresource of a pod.
#pragma once

#include "kube/api/object.h"

namespace skerry::api {

// It evicts only this pod, and not a later one of the same name.
inline Json eviction_of(const Meta& pod) {
  Json eviction = json::object_of("apiVersion", "policy/v1", "kind", "Eviction");
  eviction["metadata"] = json::object_of("name", pod.name, "namespace", pod.ns);
  eviction["deleteOptions"]["preconditions"]["uid"] = pod.uid;
  return eviction;
}

}  // namespace skerry::api
