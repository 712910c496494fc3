#include "control/scheduler/volumes/copies.h"

#include "kube/api/replication_status.h"

namespace skerry::scheduler {

CopyNodes copy_nodes(const api::replication::Record& record, const std::set<std::string>& users) {
  CopyNodes nodes{.with_data = api::replication::nodes_with_data(record), .primary = record.primary};
  for (const std::string& user : users)
    if (nodes.with_data.contains(user)) nodes.in_use.insert(user);
  if (record.attached && nodes.in_use.contains(record.primary)) nodes.in_use = {record.primary};
  return nodes;
}

const char* copy_refusal(const CopyNodes& nodes, const std::string& node) {
  if (!nodes.with_data.contains(node)) return "node(s) had no in-sync copy of a synchronous volume";
  if (!nodes.in_use.empty() && !nodes.in_use.contains(node))
    return "node(s) cannot have a ReadWriteOnce volume that another node has";
  return nullptr;
}

}  // namespace skerry::scheduler
