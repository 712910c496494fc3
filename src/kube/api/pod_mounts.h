// How the containers of a pod mount its volumes.
#pragma once

#include <string>

#include "lib/json/json.h"

namespace skerry::api {

inline bool has_writable_mount(const Json& pod_spec, const std::string& volume) {
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"})
    for (const Json& container : json::list_of(pod_spec, list))
      for (const Json& mount : json::list_of(container, "volumeMounts"))
        if (json::str(mount, "name") == volume && !json::boolean(mount, "readOnly")) return true;
  return false;
}

}  // namespace skerry::api
