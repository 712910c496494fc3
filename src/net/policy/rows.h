// A node's plan as the eBPF program reads it (bpf_rows.h). Pure.
#pragma once

#include <vector>

#include "net/policy/bpf_rows.h"
#include "net/policy/tables.h"

namespace skerry::policy {

// They say what connection_table() says of the plan.
std::vector<plan_row> plan_rows(const std::vector<PodPlan>& plan, const NodeWiring& wiring);

plan_point point_of(const IpAddress& address);
inline plan_point point_of(Port port) { return {0, 0, port}; }

}  // namespace skerry::policy
