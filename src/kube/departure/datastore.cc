#include "kube/departure/datastore.h"

#include <algorithm>
#include <string>

#include "kube/api/pod.h"

namespace skerry::departure {
namespace {

constexpr char kUninstalled[] = "skerry.io/uninstalled";

std::string last_heartbeat(const Json& node) {
  return json::str(api::find_condition(node, "Ready"), "lastHeartbeatTime", "never");
}

}  // namespace

bool has_current_peer(const Json& members) {
  const auto& rows = json::list_of(members, "members");
  std::string own_name;
  for (const Json& member : rows)
    if (json::str(member, "state") == "self") own_name = json::str(member, "name");
  return std::any_of(rows.begin(), rows.end(), [&](const Json& member) {
    const std::string role = json::str(member, "role");
    return json::str(member, "state") == "heard" && json::str(member, "name") < own_name &&
           (role == "leader" || (role == "voter" && json::integer(member, "behind", -1) == 0));
  });
}

Json uninstalled_patch(const Json& node) {
  Json patch;
  patch["metadata"]["annotations"][kUninstalled] = last_heartbeat(node);
  return patch;
}

bool is_installed_agent(const Json& node) {
  return !json::find(node, {"metadata", "labels"}).contains("node-role.kubernetes.io/control-plane") &&
         json::str(node, {"metadata", "annotations", kUninstalled}) != last_heartbeat(node);
}

}  // namespace skerry::departure
