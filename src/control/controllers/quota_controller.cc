#include "control/controllers/quota_controller.h"

#include <algorithm>

#include "kube/api/devices.h"
#include "kube/api/quota.h"

namespace skerry::controllers {
namespace {

constexpr seconds kCountAgain = std::chrono::minutes(5);

// No write gives back the charge of a pod that outlasts its deletion, so the quota is counted when that charge ends.
seconds time_to_next_count(const Json& pod, int64_t now_s) {
  const auto until_s = api::charged_until_s(pod);
  if (!until_s || api::is_pod_terminal(pod)) return kCountAgain;
  return std::clamp(seconds(*until_s - now_s + 1), seconds(1), kCountAgain);
}

}  // namespace

QuotaController::QuotaController(Context& context) : Part(context, "resourcequota") {
  cache(api::kResourceQuotas).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (!after) return;
    // Most changes are charges. After a restart, the first count sets the timer again.
    const Json quota = after->json();
    if (!before || json::find(quota, {"spec", "hard"}) != json::find(quota, {"status", "hard"}))
      queue_.enqueue(after->key());
  });
  cache(api::kPods).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
    if (!after || !after->meta().deleting) return;
    for (const auto& quota : cache(api::kResourceQuotas).in_namespace(after->meta().ns))
      queue_.enqueue_after(quota->key(), time_to_next_count(after->json(), now_s()));
  });
  // The server cannot give back all that a deleted claim was charged (api::charge_quota).
  cache(api::kResourceClaims).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (after) return;
    for (const auto& quota : cache(api::kResourceQuotas).in_namespace(before->meta().ns)) queue_.enqueue(quota->key());
  });
}

Result<Outcome> QuotaController::reconcile(const Key& key) {
  // What is charged meanwhile changes the quota, and the update fails. So it and what it counts are the server's own,
  // in this order, and not the caches'.
  auto [ns, name] = api::split_key(key);
  auto object = client().get(api::kResourceQuotas, ns, name);
  if (!object) return object.error().is(Reason::kNotFound) ? Result<Outcome>(Outcome{}) : object.error();
  Json quota = (*object)->json();
  const Json hard = json::object_or_empty(json::find(quota, {"spec", "hard"})), before = json::find(quota, "status");
  quota["status"] = {{"hard", hard}};
  const api::QuotaLookup lookup = [this, in = std::string(ns)](const api::Gvr& gvr, const std::string& wanted) {
    return client().get(gvr, gvr == api::kPods ? in : "", wanted).value_or(nullptr);
  };
  const int64_t now = now_s();
  seconds next_count = kCountAgain;
  api::ResourceAmounts used;
  for (const auto& [limit, amount] : hard.items()) used[limit] = api::Quantity();
  for (const std::string& resource : api::counted_by_quota(hard)) {
    const size_t dot = resource.find('.');
    const auto row = context_.catalog.find_any_version(dot == std::string::npos ? "" : resource.substr(dot + 1),
                                                       resource.substr(0, dot));
    if (!row || !row->stored || !row->namespaced) continue;
    const api::List all = TRY(client().list(row->gvr(), ns));
    for (const auto& item : all.items) {
      const Json value = api::quota_looks_into(resource) ? item->json() : Json();
      for (const auto& [what, amount] : api::quota_usage(quota, resource, value, now, lookup)) used[what] += amount;
      if (resource == "pods" && api::is_charged_as_running(value, now))
        next_count = std::min(next_count, time_to_next_count(value, now));
    }
  }
  Json& written = quota["status"]["used"] = Json::object();
  for (const auto& [what, amount] : used) written[what] = amount.to_string();
  if (quota["status"] != before) TRY(client().update_status(api::kResourceQuotas, ns, std::move(quota)));
  return Outcome{next_count};
}

}  // namespace skerry::controllers
