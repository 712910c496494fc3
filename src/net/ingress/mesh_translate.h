// From Services to the part of the table that the mesh's connections use. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "kube/api/object.h"
#include "net/ingress/table.h"

namespace skerry::ingress {

// What the table needs of the Services that the proxy balances, for Rules::mesh_services.
Json list_mesh_services(const std::vector<api::ObjectPtr>& services, const std::set<std::string>& routed);
// Adds their frontends and the mesh's two ports.
void add_mesh(const Json& mesh_services, Table& table);

// Requests between pods keep their headers, and may be silent for long.
void adapt_to_mesh(Policy& policy);

}  // namespace skerry::ingress
