// Readers of EndpointSlices that several modules need.
#pragma once

#include <string>

#include "kube/api/object.h"

namespace skerry::api {

// "namespace/name" of its Service; empty: it names none.
inline std::string service_of_slice(const Object& slice) {
  const std::string* name = find_label(slice.meta().labels, "kubernetes.io/service-name");
  return name ? make_key(slice.meta().ns, *name) : "";
}

}  // namespace skerry::api
