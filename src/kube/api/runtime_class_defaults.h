// The fields that a pod gets from the handler of its RuntimeClass (kube/api/runtime_classes.h).
//
// Admission sets them. So does a node for the pods that it makes without the server.
#pragma once

#include <algorithm>
#include <string_view>

#include "kube/api/runtime_classes.h"
#include "lib/json/json.h"

namespace skerry::api::runtime_classes {

// Returns null if Skerry provides no class of that name.
inline const Class* find_by_name(std::string_view name) {
  const auto found = std::ranges::find(kAll, name, &Class::name);
  return found == kAll.end() ? nullptr : &*found;
}

// Whether this is one of the labels that a node derives from --enable-runtime.
inline bool is_node_label(std::string_view key) {
  return key == kKvmLabel || std::ranges::count(kAll, key, &Class::node_label) > 0;
}

inline void set_host_raw_defaults(Json& spec) {
  for (const char* field : {"hostNetwork", "hostPID", "hostIPC"}) spec[field] = true;
  for (const char* list : {"initContainers", "containers"}) {
    if (json::list_of(spec, list).empty()) continue;
    for (Json& container : spec[list]) {
      if (json::list_of(container, "ports").empty()) continue;
      for (Json& port : container["ports"])
        if (json::integer(port, "hostPort") == 0) port["hostPort"] = json::integer(port, "containerPort");
    }
  }
}

inline void set_vm_defaults(Json& spec) {
  if (json::list_of(spec, "containers").empty()) return;
  Json& machine = spec["containers"][0];
  machine["stdin"] = machine["tty"] = true;  // The serial console is the container's terminal.
  // A guest gets its CPUs and memory when it boots. Validation forbids this policy in a pod that never restarts.
  if (json::str(spec, "restartPolicy") == "Never") return;
  for (const char* resource : {"cpu", "memory"}) {
    const auto is_for_resource = [&](const Json& policy) { return json::str(policy, "resourceName") == resource; };
    if (std::ranges::none_of(json::list_of(machine, "resizePolicy"), is_for_resource))
      machine["resizePolicy"].push_back({{"resourceName", resource}, {"restartPolicy", "RestartContainer"}});
  }
}

// Completes a pod's spec in place. It is idempotent, and leaves the pods of other handlers alone.
inline void set_handler_defaults(std::string_view handler, Json& spec) {
  if (handler == kHostRaw.handler) set_host_raw_defaults(spec);
  if (handler == kVm.handler) set_vm_defaults(spec);
}

}  // namespace skerry::api::runtime_classes
