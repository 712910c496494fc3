#include "control/controllers/devices/taint_eviction.h"

#include "control/controllers/devices/claim_plan.h"
#include "control/controllers/object_util.h"
#include "kube/api/pod.h"
#include "kube/api/resourcev1.h"

namespace skerry::controllers {
namespace {

constexpr const char* kByDevice = "device";

// By id, of the devices that have one that evicts.
std::map<std::string, Json> device_taints_in(const api::Object& slice) {
  std::map<std::string, Json> taints;
  const auto spec = api::resourcev1::ResourceSlice(slice).spec();
  const std::string pool = spec.driver() + "/" + spec.pool().name() + "/";
  for (const auto& device : spec.devices())
    if (device.taints().find([](const auto& taint) { return taint.effect() == "NoExecute"; }))
      taints[pool + device.name()] = device.taints().to_json();
  return taints;
}

std::vector<std::string> device_ids_in(const api::Object& claim) {
  const Json value = claim.json();
  std::set<std::string> ids;
  for (const Json& result : api::allocated_devices(value)) ids.insert(api::device_id(result));
  return {ids.begin(), ids.end()};
}

}  // namespace

DeviceTaintEviction::DeviceTaintEviction(Context& context)
    : Part(context, "device-taint-eviction"),
      events_(context.client, context.executor, "device-taint-eviction-controller") {
  client::Cache &slices = cache(api::kResourceSlices), &claims = cache(api::kResourceClaims);
  enqueue_all_of(api::kResourceSlices, false);
  slices.add_index(kByDevice, [](const api::Object& slice) {
    std::vector<std::string> ids;
    for (const auto& [id, taints] : device_taints_in(slice)) ids.push_back(id);
    return ids;
  });
  claims.add_index(kByDevice, device_ids_in);
  claims.add_handler([this, &slices](const api::ObjectPtr&, const api::ObjectPtr& after) {
    if (!after) return;
    for (const std::string& id : device_ids_in(*after))
      for (const auto& slice : slices.by_index(kByDevice, id)) queue_.enqueue(slice->key());
  });
}

Result<Outcome> DeviceTaintEviction::reconcile(const Key& key) {
  const api::ObjectPtr slice = cache(api::kResourceSlices).get(key);
  if (!slice) return Outcome{};
  const std::string node = json::str(slice->json(), {"spec", "nodeName"});
  milliseconds next{0};
  const auto look_again = [&](milliseconds after) {
    next = std::min<milliseconds>(after, next.count() > 0 ? next : seconds(60));  // the calendar may jump
  };
  for (const auto& [id, taints] : device_taints_in(*slice))
    for (const auto& object : cache(api::kResourceClaims).by_index(kByDevice, id)) {
      const Json claim = object->json();
      for (const Json& result : api::allocated_devices(claim)) {
        const auto due = api::device_id(result) == id ? device_eviction_time(result, taints) : std::nullopt;
        if (!due) continue;
        if (const WallTime now = clock().now(); *due > now) look_again(std::chrono::ceil<milliseconds>(*due - now));
        else if (!TRY(evict_users(claim, node))) look_again(seconds(1));
      }
    }
  return Outcome{next};
}

Result<bool> DeviceTaintEviction::evict_users(const Json& claim, const std::string& node) {
  const std::string ns = json::str(claim, {"metadata", "namespace"});
  bool all_bound = true;
  for (const Json& user : json::list_of(json::find(claim, "status"), "reservedFor")) {
    const std::string name = json::str(user, "name"), uid = json::str(user, "uid");
    const api::ObjectPtr pod = cache(api::kPods).get(api::make_key(ns, name));
    if (!pod || pod->meta().uid != uid || pod->meta().deleting) continue;
    const std::string its_node = api::node_of_pod(*pod);
    all_bound = all_bound && !its_node.empty();
    if (its_node.empty() || (!node.empty() && its_node != node)) continue;
    events_.record(client::reference_to(api::kPods, "Pod", *pod), "Normal", "DeviceTaintManagerEviction",
                   "Marking for deletion");
    const Json condition = {{"type", "DisruptionTarget"},
                            {"status", "True"},
                            {"reason", "DeletionByDeviceTaintManager"},
                            {"message", "Device Taint manager: deleting due to NoExecute taint"},
                            {"lastTransitionTime", now_text()}};
    Json patch = {{"metadata", {{"uid", uid}}}, {"status", {{"conditions", Json::array({condition})}}}};
    TRY(client().patch(api::kPods, ns, name, api::PatchType::kStrategic, std::move(patch), "status"));
    api::Options options;
    options.precondition_uid = uid;
    TRY(ignore_not_found(client().remove(api::kPods, ns, name, std::move(options))));
  }
  return all_bound;
}

}  // namespace skerry::controllers
