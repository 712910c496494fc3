// What is asked of a connection to a pod, a service or a node, as admission sees it: PodExecOptions and the like.
#pragma once

#include "control/apiserver/route.h"
#include "kube/api/resource.h"
#include "lib/http/headers.h"
#include "lib/json/json.h"

namespace skerry::apiserver {

// `sub`: the route's subresource, which says the kind.
Json connect_options(const Route& route, const api::Subresource& sub, const http::Query& query);

}  // namespace skerry::apiserver
