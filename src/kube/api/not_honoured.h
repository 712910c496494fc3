// What an object asks for that Skerry keeps but does not do yet. Whoever writes it is warned; an event on the object
// tells those who look at it later (control/controllers/not_honoured_events.h).
#pragma once

#include <string>
#include <vector>

#include "kube/api/resource.h"
#include "lib/json/json.h"

namespace skerry::api {

// Of any object: that nothing acts on its kind, and the fields below.
std::vector<std::string> not_honoured(const Resource& row, const Json& object);
// The same for a pod.
std::vector<std::string> not_honoured_in_whole_pod(const Json& pod);
// False: not_honoured() is empty for every object of this built-in kind.
bool may_be_not_honoured(const Resource& row);
// "spec.hostUsers: user namespaces are not honoured yet". `path` names the spec: "spec" or "spec.template.spec".
std::vector<std::string> not_honoured_in_pod(const Json& pod_spec, const std::string& path);

}  // namespace skerry::api
