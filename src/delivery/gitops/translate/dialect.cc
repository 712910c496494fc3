#include "delivery/gitops/translate/dialect.h"

#include "kube/api/pod.h"

namespace skerry::gitops {

bool Lookup::watch(const api::Gvr& gvr, const std::string& key) {
  if (interests_ == nullptr) return true;
  if (!context.catalog.find(gvr)) return false;
  interests_->note(key_, gvr, key);
  return true;
}

Result<Json> Lookup::get(const api::Gvr& gvr, const std::string& ns, const std::string& name) {
  if (name.empty() || !watch(gvr, api::make_key(ns, name))) return Json();
  const auto found = context.client.get(gvr, ns, name);
  if (!found && !found.error().is(Reason::kNotFound)) return found.error();
  if (!found) {
    generations[missing_key(gvr, api::make_key(ns, name))] = 0;
    return Json();
  }
  generations[(*found)->meta().uid] = (*found)->meta().generation;
  return (*found)->json();
}

Result<std::vector<Json>> Lookup::list(const api::Gvr& gvr, const std::string& ns) {
  std::vector<Json> objects;
  if (!watch(gvr, Interests::kAny)) return objects;
  const api::List all = TRY(context.client.list(gvr, ns));
  for (const api::ObjectPtr& object : all.items) objects.push_back(object->json());
  return objects;
}

void set_foreign_condition(Json& status, const Json& object, const std::string& type, const std::string& holds,
                           const std::string& reason, const std::string& message, WallTime now) {
  const Json& before = api::find_condition(object, type);
  const std::string since = json::str(before, "status") == holds ? json::str(before, "lastTransitionTime") : "";
  Json& condition = status["conditions"].emplace_back();
  condition["type"] = type;
  condition["status"] = holds;
  condition["reason"] = reason;
  condition["message"] = message;
  condition["observedGeneration"] = json::integer(object, {"metadata", "generation"});
  condition["lastTransitionTime"] = since.empty() ? format_rfc3339(now) : since;
}

}  // namespace skerry::gitops
