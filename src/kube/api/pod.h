// Readers of pods that many modules need. They take decoded Pod JSON, or the object, and tolerate missing parts.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "kube/api/object.h"
#include "kube/api/quantity.h"
#include "lib/json/json.h"

namespace skerry::api {

// status.conditions[type], or null.
const Json& find_condition(const Json& object, std::string_view type);
bool condition_is_true(const Json& object, std::string_view type);
bool is_pod_ready(const Json& pod);
// Ready for at least min_ready_s at `now_s` (Unix seconds).
bool is_pod_available(const Json& pod, int64_t min_ready_s, int64_t now_s);
bool is_pod_terminal(const Json& pod);  // phase Succeeded or Failed
bool is_pod_deleting(const Json& pod);
// Neither terminal nor being deleted.
bool is_pod_active(const Json& pod);

// spec.nodeName and status.phase, usually without parsing the pod.
std::string node_of_pod(const Object& pod);
std::string phase_of_pod(const Object& pod);
// Most writes of a pod change its status alone, and metadata at most. False where the generation does not tell.
bool has_same_spec(const Object& before, const Object& after);

using ResourceAmounts = std::map<std::string, Quantity>;
// resources.requests / resources.limits, ... -> amounts.
ResourceAmounts amounts_from_json(const Json& map);
// What the scheduler counts: the larger of all running containers (with sidecars) and each init step, plus overhead.
ResourceAmounts pod_requests(const Json& pod);
ResourceAmounts pod_limits(const Json& pod);
// Adds up a pod's containers in that way. The init containers come first, in their order.
class ContainerTotal {
 public:
  void add_init_step(ResourceAmounts step);
  void add_long_running(const ResourceAmounts& amounts);  // A container or a sidecar.
  ResourceAmounts result() &&;

 private:
  ResourceAmounts running_, peak_;
};
// The same of the containers alone. `which`: "requests" or "limits".
ResourceAmounts containers_total(const Json& spec, std::string_view which);
// One that spec.resources may name.
bool is_pod_level_resource(std::string_view name);
// "Guaranteed", "Burstable" or "BestEffort", computed from the spec.
std::string_view pod_qos_class(const Json& pod);
// A restartable init container.
bool is_sidecar(const Json& container);

inline constexpr std::string_view kAppArmorAnnotation = "container.apparmor.security.beta.kubernetes.io/";
// The profile of AppArmor or seccomp that an annotation names, as the field has it; null if it names none.
Json annotated_profile(std::string_view annotation);

}  // namespace skerry::api
