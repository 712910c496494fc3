#include "control/controllers/storage/node_findings.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "kube/api/estate.h"
#include "kube/api/local_path.h"
#include "kube/api/node_storage.h"
#include "kube/api/pod.h"
#include "kube/api/storage.h"
#include "kube/api/view.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_generation.h"
#include "kube/api/volume_inventory.h"
#include "kube/api/volume_recovery.h"

namespace skerry::controllers {
namespace {

namespace volume_generation = api::volume_generation;

bool is_missing_from_inventory(const Json& volume, const Json& node) {
  namespace inventory = api::volume_inventory;
  if (!api::node_storage::reports_copies(node)) return false;
  const std::string id = inventory::id_of(json::str(volume, {"metadata", "name"}));
  const auto lists = [&](const char* key) { return annotation(node, key).find(id) != std::string::npos; };
  if (lists(inventory::kAbsent)) return true;
  // A later volume may just not be reported yet.
  return !lists(inventory::kPresent) && api::volume_data::state_of_volume(volume) > api::volume_data::State::kNew &&
         time_s(volume, {"metadata", "creationTimestamp"}).value_or(0) <
             time_s(node, {"metadata", "annotations", inventory::kSince}).value_or(0);
}

}  // namespace

std::vector<std::string> claims_saved_on(const api::Object& node) {
  std::vector<std::string> claims;
  if (api::annotations_in(node).has_key_with_prefix(volume_generation::kSaved))
    for (const auto& saved : volume_generation::saved_on(node.json()))
      if (std::ranges::count(claims, saved.claim_uid) == 0) claims.push_back(saved.claim_uid);
  return claims;
}

std::vector<volume_generation::SavedVolume> trusted_reports(const Json& volume,
                                                            const std::vector<api::ObjectPtr>& nodes) {
  std::vector<volume_generation::SavedVolume> saved;
  std::vector<volume_generation::SavedVolume> second_hand;
  for (const api::ObjectPtr& node : nodes) {
    if (volume.is_null() || !api::annotations_in(*node).has_key_with_prefix(volume_generation::kSaved)) continue;
    for (auto one : volume_generation::saved_on(node->json())) {
      const bool is_first_hand = one.node.empty();
      if (is_first_hand) one.node = node->key();
      if (one.proof == volume_generation::proof_for(volume, one, one.node) ||
          (is_first_hand && volume_generation::is_stored_on(volume, one.node)))
        (is_first_hand ? saved : second_hand).push_back(std::move(one));
    }
  }
  // The first of equals is chosen, and the message must not depend on the order of `nodes`.
  for (auto* list : {&saved, &second_hand}) std::ranges::sort(*list, {}, &volume_generation::SavedVolume::node);
  saved.insert(saved.end(), second_hand.begin(), second_hand.end());
  return saved;
}

std::string describe_newer_volume(const Json& volume, const std::vector<api::ObjectPtr>& nodes) {
  const auto saved = trusted_reports(volume, nodes);
  const auto* newer = volume_generation::successor_of(volume, saved);
  if (newer == nullptr) return "";
  const std::string annotate = "`kubectl annotate --overwrite pv " + json::str(volume, {"metadata", "name"}) + " ";
  return "the datastore has forgotten that a newer volume on node " + newer->node +
         " replaced this one. To use it, run " + annotate + volume_generation::kUseVolume + "=" + newer->name + "/" +
         newer->node + "`. To continue with the older data, run " + annotate + volume_generation::kGeneration + "=" +
         std::to_string(newer->generation + 1) + "`";
}

std::string missing_volume_reason(const Json& claim, const Json& volume, const Json& node, bool has_running_pod) {
  namespace inventory = api::volume_inventory;
  if (node.is_null()) return "";
  // During a restore, the node reports that instead of the loss.
  if (api::volume_data::awaits_swap(claim) && inventory::may_be_on_peers(claim)) return inventory::kPeerCopyPossible;
  const bool is_lost =
      json::str(api::find_condition(claim, api::volume_data::kUnavailable), "reason") == api::volume_data::kLost;
  if (!is_lost && (has_running_pod || !is_missing_from_inventory(volume, node))) return "";
  const bool has_peers =
      annotation(volume, api::estate::kReplicated) == "true" && !annotation(node, api::estate::kEnabled).empty();
  return has_peers ? inventory::kPeerCopyPossible : inventory::kNoPeerCopy;
}

bool is_fault_outdated(const Json& claim, const Json& volume, const std::vector<api::ObjectPtr>& pods,
                       const std::function<api::ObjectPtr(const std::string&)>& node_named) {
  const Json& fault = api::find_condition(claim, api::volume_data::kFileSystemFailed);
  if (fault.is_null() || api::volume_data::is_being_restored(claim)) return false;
  const bool has_left_disk =
      json::find(volume, "spec").contains("local") && std::ranges::none_of(pods, [&](const api::ObjectPtr& pod) {
        return api::node_storage::has_reported_fault(api::node_of_pod(*pod), claim) &&
               !api::is_pod_terminal(pod->json());
      });
  return std::ranges::any_of(pods, [&](const api::ObjectPtr& pod) {
    const api::ObjectPtr node = node_named(api::node_of_pod(*pod));
    if (!node || api::phase_of_pod(*pod) != "Running") return false;
    // A container may restart on a failed file system, so only a new pod shows that the volume can be mounted.
    const bool is_new =
        time_s(pod->json(), {"status", "startTime"}).value_or(0) > time_s(fault, {"lastTransitionTime"}).value_or(0);
    return has_left_disk || (is_new && !api::node_storage::reports_copies(node->json()));
  });
}

}  // namespace skerry::controllers
