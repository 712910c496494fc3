#include "control/controllers/fencing.h"

#include "control/controllers/pod_control.h"
#include "kube/api/autonomy.h"
#include "kube/api/csi.h"
#include "kube/api/pod.h"
#include "kube/api/storage.h"

namespace skerry::controllers {

std::optional<milliseconds> stopped_after(const Json& pod) {
  const auto promised = api::promise_in(json::find(pod, "status"));
  if (!promised) return {};
  // Clocks differ in their pace, and what is killed takes a moment to die.
  return milliseconds(*promised) + milliseconds(*promised) / 100 + seconds(2);
}

Status take_from_node(client::Client& client, const client::Cache& volumes, const api::ObjectPtr& pod,
                      const std::string& now) {
  // First, as nobody would know afterwards. While the pod is there its volumes stay attached all the same, and a node
  // that comes back says again what it uses.
  const api::ObjectPtr node = TRY(client.get(api::kNodes, "", api::node_of_pod(*pod)));
  std::set<std::string> in_use = api::volumes_of_node(node.get()).in_use;
  size_t freed = 0;
  for (const std::string& claim : api::storage::claim_keys_of_pod(*pod))
    for (const auto& object : volumes.by_index(api::storage::kByClaim, claim)) {
      const api::storage::Volume volume(object);
      freed += in_use.erase(api::CsiVolume{volume.csi_driver, volume.csi_handle}.name());
    }
  if (freed > 0) {
    Json value = node->json();
    value["status"]["volumesInUse"] = in_use;
    (void)TRY(client.update_status(api::kNodes, "", std::move(value)));
  }
  return force_delete_pod(client, pod, {"DeletionByTaintManager", "Taint manager: its node has fenced it", now});
}

}  // namespace skerry::controllers
