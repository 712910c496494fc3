// What a Service's spec says about its sort, for its rules and for who gives it addresses and ports.
#pragma once

#include "kube/api/field_errors.h"

namespace skerry::api {

bool has_cluster_ip(const Json& spec);  // also "None"
bool is_load_balancer(const Json& spec);
bool may_have_node_ports(const Json& spec);
bool is_reached_from_outside(const Json& spec);
bool needs_health_port(const Json& spec);

// clusterIP, clusterIPs, ipFamilies and ipFamilyPolicy are well formed and agree: asked before any is filled in.
void validate_cluster_ips(FieldErrors& errors, const Json& spec);

}  // namespace skerry::api
