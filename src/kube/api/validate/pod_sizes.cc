// What a resize may change of a pod.
#include "kube/api/pod_resize.h"
#include "kube/api/validate/pod_rules.h"

namespace skerry::api {
namespace {

Json without_resizable(Json resources) {
  for (const char* which : {"requests", "limits"}) {
    Json& amounts = resources[which];
    amounts["cpu"] = amounts["memory"] = nullptr;
  }
  return resources;
}

Json spec_without_sizes(Json spec) {
  spec.erase("resources");
  for (const char* list : kResizableLists)
    for (Json& container : spec[list]) container["resources"] = container["resizePolicy"] = nullptr;
  return spec;
}

void check_resized_resources(const Spot& resources, const Spot& old, const Spot& spec) {
  for (const char* which : {"requests", "limits"}) {
    const Spot amounts = resources[which], had = old[which];
    if ((had["cpu"] && !amounts["cpu"]) || (had["memory"] && !amounts["memory"]))
      amounts.forbidden(std::string("resource ") + which + " cannot be removed");
  }
  if (without_resizable(resources.json()) != without_resizable(old.json()))
    spec.forbidden("only cpu and memory resources are mutable");
}

void check_resized_init_container(const Spot& container, const Spot& old) {
  if (is_sidecar(container.json()) || container["resources"].json() == old["resources"].json()) return;
  for (const Spot& policy : container["resizePolicy"])
    if (policy["restartPolicy"].is("RestartContainer"))
      return container["resources"].forbidden(
          "non-sidecar init containers with a resize policy of RestartContainer cannot be resized");
}

// Reports every container that was added, removed, renamed or moved. True if there is none.
bool check_same_containers(const Spot& spec, const Spot& old) {
  bool same = true;
  const auto refuse = [&](const Spot& spot, const char* list, const char* change) {
    spot.forbidden(std::string(list) + " may not be " + change + " on resize");
    same = false;
  };
  for (const char* list : kResizableLists) {
    const Spot containers = spec[list], had = old[list];
    if (containers.size() != had.size()) {
      refuse(containers, list, "added or removed");
      continue;
    }
    for (const Spot& container : containers)
      if (const Spot before = had.at(container.position()); container["name"].text() != before["name"].text())
        refuse(container["name"], list, "renamed or reordered");
  }
  return same;
}

}  // namespace

void check_pod_sizes_update(const Spot& pod, const Spot& was) {
  const Spot spec = pod["spec"], old = was["spec"];
  if (const std::string_view qos = pod_qos_class(was.json()); qos != pod_qos_class(pod.json()))
    spec.invalid_text(qos, "Pod QOS Class may not change as a result of resizing");
  check_resized_resources(spec["resources"], old["resources"], spec);
  if (!check_same_containers(spec, old)) return;
  for (const char* list : kResizableLists) {
    const Spot containers = spec[list], had = old[list];
    for (const Spot& container : containers) {
      const Spot before = had.at(container.position());
      check_resized_resources(container["resources"], before["resources"], spec);
      if (std::string_view(list) == "initContainers") check_resized_init_container(container, before);
    }
  }
  if (spec_without_sizes(spec.json()) != spec_without_sizes(old.json()))  // by a webhook
    spec.forbidden("only cpu and memory resources are mutable");
}

}  // namespace skerry::api
