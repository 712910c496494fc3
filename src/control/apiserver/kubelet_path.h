// KubeletPath: what a pod's log, exec, attach and portforward are called at the endpoint of its node.
#pragma once

#include <string>

#include "control/apiserver/route.h"
#include "lib/base/result.h"
#include "lib/http/headers.h"
#include "lib/json/json.h"

namespace skerry::apiserver {

// The container that is asked for, or else the pod's only one, or the one that its annotation names.
Result<std::string> choose_container(const Json& pod, const std::string& asked);

// "/exec/<namespace>/<pod>/<container>?command=ls&output=1" for a route to one of the four. BadRequest, in Kubernetes'
// words, for a container the pod does not have, or where one has to be named. Exec and attach follow the admitted
// `options` instead of the query.
Result<std::string> kubelet_path(const Route& route, const Json& pod, const http::Query& query, const Json& options);

}  // namespace skerry::apiserver
