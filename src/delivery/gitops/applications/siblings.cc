#include "delivery/gitops/applications/siblings.h"

#include <algorithm>

#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/charts/helm_charts.h"
#include "kube/api/pod.h"

namespace skerry::gitops {

Result<Json> value_if_there(const Result<api::ObjectPtr>& found) {
  if (found) return (*found)->json();
  if (found.error().is(Reason::kNotFound)) return Json();
  return found.error();
}

bool has_expected_revision(const Json& application, const Json& source) {
  return json::boolean(source, {"spec", "suspend"}) ||
         json::str(application, {"status", "revision"}).ends_with(annotation_in(source, kExpectedRevision));
}

Json Siblings::find(const api::Gvr& gvr, const std::string& name) {
  return value_if_there(client_.get(gvr, self_.ns, name)).value_or(Json());
}

const std::optional<std::set<std::string>>& Siblings::wanted_by(const Json& application) {
  const Json& progress = json::find(application, {"status", "progress"});
  const std::string uid = json::str(application, {"metadata", "uid"}), latest = json::str(progress, "latest");
  const std::string id = latest == json::str(progress, "failed") ? json::str(progress, "current") : latest;
  const auto [known, is_new] = wanted_.try_emplace(uid + id);
  if (is_new)
    if (const auto release = releases_.load(uid, id)) known->second = object_keys(*release);
  return known->second;
}

bool Siblings::drops(const Json& application, const ObjectId& id) {
  const auto& wanted = wanted_by(application);
  const auto is_it = [&](const Json& entry) { return ObjectId::from_entry(entry).key() == id.key(); };
  const auto& has = json::list_of(json::find(application, "status"), "objects");
  return wanted && !wanted->contains(id.key()) && std::any_of(has.begin(), has.end(), is_it);
}

Result<bool> Siblings::gives_up(const Json& owner, const ObjectId& id) {
  if (ObjectId::of(owner).ns != self_.ns || json::boolean(owner, {"spec", "suspend"})) return false;
  // The Application that holds it prunes it only when its successor is healthy.
  return drops(owner, id) || TRY(is_going(owner));
}

Result<bool> Siblings::is_going(const Json& application) {
  if (TRY(is_dropped(application))) return true;
  // Read after the holder's record, which forgets the Application as soon as its deletion has begun.
  const std::string name = json::str(application, {"metadata", "name"});
  const Json live = TRY(value_if_there(client_.get(applications_gvr(), self_.ns, name)));
  return !json::find(live, {"metadata", "deletionTimestamp"}).is_null();
}

Result<bool> Siblings::is_dropped(const Json& application) {
  Json held = application;
  for (const Json& reference : json::list_of(json::find(application, "metadata"), "ownerReferences"))
    if (json::str(reference, "kind") == "HelmChart")
      held = TRY(value_if_there(client_.get(helm_charts_gvr(), self_.ns, json::str(reference, "name"))));
  if (Json owner = TRY(translator_.owner_of(application)); !owner.is_null()) held = std::move(owner);
  const std::string mark = annotation_in(held, kApplicationMark);
  const auto [ns, name] = api::split_key(mark);
  if (ns.empty() || name.empty()) return false;
  const Json holder = TRY(value_if_there(client_.get(applications_gvr(), ns, name)));
  return !holder.is_null() && !json::boolean(holder, {"spec", "suspend"}) && drops(holder, ObjectId::of(held));
}

bool Siblings::is_undecided(const Json& application) {
  const Json& status = json::find(application, "status");
  if (json::integer(status, "observedGeneration") != json::integer(application, {"metadata", "generation"}))
    return true;
  if (json::str(api::find_condition(application, "Ready"), "reason") == "AccountNotFound") return false;
  const std::string name = json::str(application, {"spec", "source"});
  const Json source = find(sources_gvr(), name);
  if (source.is_null()) return false;
  if (!has_expected_revision(application, source)) return true;
  if (const auto files = sources_.current(api::make_key(self_.ns, name)))
    return files->revision != json::str(status, "revision");
  return json::str(api::find_condition(source, "Ready"), "status") != "False";
}

Result<Json> application_named(client::Client& client, const std::string& key) {
  const auto [ns, name] = api::split_key(key);
  return value_if_there(client.get(applications_gvr(), ns, name));
}

}  // namespace skerry::gitops
