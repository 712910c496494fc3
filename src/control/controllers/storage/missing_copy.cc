#include "control/controllers/storage/missing_copy.h"

#include <algorithm>
#include <string_view>

#include "control/controllers/object_util.h"
#include "kube/api/copied_volumes.h"
#include "kube/api/estate.h"
#include "kube/api/local_path.h"
#include "kube/api/pod.h"
#include "kube/api/view.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

// A node looks at idle peers only once an hour, so the server notices their loss first. While the node itself is
// unreachable, its whole site may be offline and still be copying.
bool has_lost_its_peers(const api::ObjectPtr& node, std::string_view state, const FindNode& find_node) {
  const std::vector<std::string> peers = api::estate::peers_in_state(state);
  if (peers.empty()) return false;
  const bool is_reachable = is_available_peer(node);
  return std::ranges::none_of(peers, [&](const std::string& peer) {
    const api::ObjectPtr found = find_node(peer);
    return is_reachable ? is_available_peer(found)
                        : found && api::annotations_in(*found).contains(api::estate::kEnabled);
  });
}

MissingCopy missing_copy_on(const api::ObjectPtr& object, const Json& volume, const FindNode& find_node) {
  const Json node = object->json();
  const std::string name = object->meta().name, state = annotation(node, api::estate::kState);
  if (annotation(node, api::estate::kEnabled).empty())
    return {"NotEnabled", "The volume has no copy until `skerry replace enable` is run for node " + name};
  if (state.empty())
    return {"NotCopiedYet", "The volume has no copy yet: node " + name + " has not completed its first backup"};
  if (has_lost_its_peers(object, state, find_node))
    return {"PeersUnavailable", "The volume has no copy within reach: the peers that store the backup of node " + name +
                                    " are unreachable or were removed"};

  const Json& copied = json::find(node, {"metadata", "annotations", api::estate::kCopiedVolumes});
  const std::string digest = api::estate::volume_digest(json::str(volume, {"spec", "local", "path"}));
  const bool is_left_out = copied.is_string() && copied.get<std::string>().find(digest) == std::string::npos;
  const auto mentions = [&](const std::string& text) { return state.find(text) != std::string::npos; };
  const bool concerns_others = mentions(": volumes of namespace ") || mentions("Z: images: ");
  const std::string ns = json::str(volume, {"spec", "claimRef", "namespace"});
  // The node's own text may name other tenants' claims.
  if (state.starts_with("behind") && (is_left_out || mentions("volumes of namespace " + ns + ":") || !concerns_others))
    return {"CopyFailed", "The volume has no copy of its current data: node " + name +
                              " cannot make one. `skerry replace status` shows why"};
  if (is_left_out)
    return {"NotCopiedYet",
            "The volume has no copy yet: node " + name + " begins to copy it after a pod has started with it", true};
  return {};
}

}  // namespace

bool is_replicated_class(const Json& storage_class) {
  return json::str(storage_class, "provisioner") == api::local_path::kProvisioner &&
         json::str(storage_class, {"parameters", api::estate::kReplicated}) == "true";
}

bool is_available_peer(const api::ObjectPtr& node) {
  if (!node || !api::annotations_in(*node).contains(api::estate::kEnabled)) return false;
  const Json value = node->json();
  return !annotation(value, api::estate::kEnabled).empty() &&
         json::str(api::find_condition(value, "Ready"), "status") != "Unknown";
}

MissingCopy missing_copy(const Json& volume, const Json& storage_class, const FindNode& find_node) {
  const bool is_marked = annotation(volume, api::estate::kReplicated) == "true";
  if (!is_marked && !is_replicated_class(storage_class)) return {};
  const std::string name = api::local_path::node_of(volume);
  if (name.empty())
    return {"NotProvisioned", "The volume has no copy: only volumes that local-path has provisioned are replicated"};
  if (!is_marked)
    return {"NotAnnotated", "The volume has no copy: set the annotation " + std::string(api::estate::kReplicated) +
                                "=true on its PersistentVolume, and restart its pod"};
  const api::ObjectPtr node = find_node(name);
  if (!node) return {"NodeMissing", "The volume gets no copy: its node " + name + " is not in the cluster"};
  return missing_copy_on(node, volume, find_node);
}

}  // namespace skerry::controllers
