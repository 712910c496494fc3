// Which Services the mesh's proxy balances for the pods of the mesh. The kernel balances all others. Pure.
#pragma once

#include <vector>

#include "kube/api/object.h"
#include "lib/json/json.h"

namespace skerry::proxy {

// The parent of a route is proxied in any case.
bool is_proxied_without_route(const Json& service);

// By the keys of those with a cluster IP: addresses, ports (of TCP), affinity and proxied.
Json list_mesh_services(const std::vector<api::ObjectPtr>& services);
// Whether that list can differ after this change of a Service.
bool changes_mesh_services(const api::ObjectPtr& before, const api::ObjectPtr& after);

}  // namespace skerry::proxy
