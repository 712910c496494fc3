// From Services to the part of the table that the mesh's connections use. Pure.
#pragma once

#include "lib/json/json.h"
#include "net/ingress/table.h"

namespace skerry::ingress {

// Adds the frontends of those that proxy::list_mesh_services() calls proxied, and the mesh's two ports.
void add_mesh(const Json& mesh_services, Table& table);

// Requests between pods keep their headers, and may be silent for long.
void adapt_to_mesh(Policy& policy);

}  // namespace skerry::ingress
