#include "control/controllers/storage/node_findings.h"

#include <algorithm>
#include <cctype>
#include <map>

#include "control/controllers/object_util.h"
#include "kube/api/local_path.h"
#include "kube/api/node_storage.h"
#include "kube/api/pod.h"
#include "kube/api/storage.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_generation.h"
#include "kube/api/volume_recovery.h"

namespace skerry::controllers {
namespace {

namespace volume_generation = api::volume_generation;

// A node's text must not add anything to a command.
std::string storage_directory_for_command(const api::Object& node) {
  const std::string root = annotation(node.json(), api::local_path::kRoot);
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '/' || c == '.' || c == '-' || c == '_';
  };
  return root.starts_with('/') && std::ranges::all_of(root, is_plain) ? root : "STORAGE_DIRECTORY";
}

}  // namespace

std::vector<std::string> claims_saved_on(const api::Object& node) {
  std::vector<std::string> claims;
  if (node.contains(volume_generation::kSaved))
    for (const auto& saved : volume_generation::saved_on(node.json()))
      if (std::ranges::count(claims, saved.claim_uid) == 0) claims.push_back(saved.claim_uid);
  return claims;
}

std::string describe_newer_volume(const Json& volume, const std::vector<api::ObjectPtr>& nodes) {
  std::vector<volume_generation::SavedVolume> saved;
  std::map<std::string, api::ObjectPtr> holders;
  for (const api::ObjectPtr& node : nodes)
    for (const auto& one : volume_generation::saved_on(node->json())) {
      saved.push_back(one);
      if (api::ObjectPtr& holder = holders[one.name]; !holder || node->key() < holder->key()) holder = node;
    }
  const auto* newer = volume_generation::successor_of(volume, saved);
  if (newer == nullptr) return "";
  const api::Object& node = *holders.at(newer->name);
  return "the datastore has forgotten that a newer volume replaced this one. To use it, take its file from node " +
         node.key() + " and run `kubectl apply -f " + storage_directory_for_command(node) +
         volume_generation::kDirectory + newer->name +
         ".json`. To continue with the older data, run `kubectl annotate --overwrite pv " +
         json::str(volume, {"metadata", "name"}) + " " + volume_generation::kGeneration + "=" +
         std::to_string(newer->generation + 1) + "`";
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
