#include "delivery/gitops/applications/parents.h"

#include <algorithm>

#include "delivery/gitops/applications/record.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

constexpr int kMostAncestors = 8;

std::string occasion_of_run(const Json& application) {
  return json::str(application, {"status", "progress", "occasion"});
}

bool has_reverted(const Json& application, const ObjectId& id, bool by_removal) {
  Record record = Record::from_status(json::find(application, "status"));
  const Record::Entry* entry = record.find(id);
  return entry != nullptr && entry->reverted && entry->leaving == by_removal;
}

}  // namespace

std::vector<ObjectId> value_objects_of(const Json& application) {
  const std::string ns = ObjectId::of(application).ns;
  std::vector<ObjectId> ids;
  for (const auto& [part, list] : {std::pair{"helm", "valuesFrom"}, {"flux", "valuesAt"}, {"flux", "substituteFrom"}})
    for (const Json& reference : json::list_of(json::find(application, {"spec", part}), list))
      ids.push_back({"v1", json::str(reference, "kind") == "Secret" ? "Secret" : "ConfigMap",
                     json::str(reference, "namespace", ns), json::str(reference, "name")});
  return ids;
}

std::vector<std::string> source_names_of(const Json& application) {
  const Json& spec = json::find(application, "spec");
  std::vector<std::string> names{json::str(spec, "source")};
  for (const Json& included : json::list_of(spec, "include")) names.push_back(json::str(included, "source"));
  std::erase_if(names, [](const std::string& name) { return name.empty() || name == kNoSource; });
  return names;
}

ObjectId Parents::definition_of(const Json& generated) const {
  const ObjectId self = ObjectId::of(generated);
  for (const Json& owner : json::list_of(json::find(generated, "metadata"), "ownerReferences"))
    if (json::str(owner, "kind") == "HelmChart")
      return {"helm.cattle.io/v1", "HelmChart", self.ns, json::str(owner, "name")};
  return translator_.owner_id_of(generated).value_or(self);
}

Result<std::vector<ObjectId>> Parents::settings_of(const Json& application) {
  const ObjectId definition = definition_of(application);
  std::vector<ObjectId> ids = value_objects_of(application);
  ids.insert(ids.begin(), definition);
  if (definition.is("helm.cattle.io", "HelmChart"))
    ids.push_back({definition.api_version, "HelmChartConfig", definition.ns, definition.name});
  for (const std::string& name : source_names_of(application)) {
    const Json source = TRY(account_.neighbour(sources_gvr(), name, ObjectId::of(application).ns));
    if (!source.is_null() && definition_of(source).key() != definition.key()) ids.push_back(definition_of(source));
  }
  return ids;
}

Result<Json> Parents::applier_of(const ObjectId& id) {
  const Json live = TRY(account_.neighbour(id));
  const std::string mark = annotation_in(live, kApplicationMark);
  const auto [ns, name] = api::split_key(mark);
  if (ns.empty() || name.empty()) return Json();
  return account_.neighbour(applications_gvr(), name, ns);
}

Result<Json> Parents::parent_of(const Json& application) {
  Json parent = TRY(applier_of(definition_of(application)));
  if (ObjectId::of(parent).key() == ObjectId::of(application).key()) return Json();
  return parent;
}

Result<Suppliers> Parents::suppliers_of(const Json& application) {
  constexpr size_t kMostSuppliers = 64;
  Suppliers suppliers;
  std::set<std::string> visited;
  std::vector<ObjectId> settings = TRY(settings_of(application));
  for (size_t i = 0; i < settings.size() && visited.size() < kMostSuppliers; ++i) {
    const ObjectId id = settings[i];
    suppliers.settings[id.key()] = id.text();
    const std::string mark = annotation_in(TRY(account_.neighbour(id)), kApplicationMark);
    const auto [ns, name] = api::split_key(mark);
    if (!is_dns_label(ns) || !is_dns_subdomain(name)) continue;
    const Json applier = TRY(account_.neighbour(applications_gvr(), name, ns));
    Record record = Record::from_status(json::find(applier, "status"));
    const Record::Entry* entry = record.find(id);
    suppliers.may_change |= (entry != nullptr && entry->leaving) || is_being_deleted(applier);
    if (ns != ObjectId::of(application).ns) suppliers.applications.insert(mark);
    if (!visited.insert(mark).second || entry == nullptr) continue;
    const std::vector<ObjectId> more = TRY(settings_of(applier));
    settings.insert(settings.end(), more.begin(), more.end());
  }
  return suppliers;
}

Result<bool> Parents::is_local(const Json& application) {
  Json ancestor = application;
  for (int depth = 0; depth < kMostAncestors && !ancestor.is_null(); ++depth) {
    const Json source = TRY(account_.neighbour(
        {"skerry.io/v1", "Source", ObjectId::of(ancestor).ns, json::str(ancestor, {"spec", "source"})}));
    if (!annotation_in(source, kExpectedRevision).empty()) return false;
    ancestor = TRY(parent_of(ancestor));
  }
  return ancestor.is_null();
}

bool Parents::hub_rolls_back(const Json& application) const {
  return std::ranges::any_of(source_names_of(application), [&](const std::string& name) {
    return sources_.rolls_back(api::make_key(ObjectId::of(application).ns, name));
  });
}

// The occasion stays "rollback" after the commit is reverted, so the failure or the hub's order must still be there.
Result<bool> Parents::parent_rolls_back(const Json& application) {
  Json ancestor = application;
  for (int depth = 0; depth < kMostAncestors; ++depth) {
    ancestor = TRY(parent_of(ancestor));
    if (occasion_of_run(ancestor) != "rollback") return false;
    if (!json::str(ancestor, {"status", "progress", "failed"}).empty() || hub_rolls_back(ancestor)) return true;
  }
  return false;
}

Result<std::string> Parents::rollbacks_of_settings(const Json& application) {
  std::string runs;
  if (!sources_.hub_link().is_rollback()) return runs;
  const std::vector<ObjectId> settings = TRY(settings_of(application));
  for (const ObjectId& id : settings) {
    const Json applier = TRY(applier_of(id));
    if (has_reverted(applier, id, /*by_removal=*/false))
      runs += json::str(applier, {"metadata", "uid"}) + json::dump(json::find(applier, {"status", "progress", "run"}));
  }
  return runs.empty() ? runs : tree::digest_of(runs).substr(0, 12);
}

Result<Parents::Deletion> Parents::deletion_of(const Json& application) {
  Deletion deletion;
  Json child = application;
  for (int depth = 0; depth < kMostAncestors; ++depth) {
    deletion.orphans |= json::str(child, {"spec", "deletionPolicy"}) == "Orphan" || occasion_of_run(child) == kUndo;
    const Json definition = TRY(account_.neighbour(definition_of(child)));
    if (!is_being_deleted(definition)) break;
    Json parent = TRY(parent_of(child));
    if (parent.is_null()) deletion.is_rollback = TRY(is_root_that_hub_undoes(child));
    else if (has_reverted(parent, ObjectId::of(definition), /*by_removal=*/true))
      deletion.is_rollback = hub_rolls_back(parent) || TRY(parent_rolls_back(child));
    if (deletion.is_rollback || !is_being_deleted(parent)) break;
    child = std::move(parent);
  }
  return deletion;
}

// Its Source came from the hub, and is not in the bundle to which the site has returned.
Result<bool> Parents::is_root_that_hub_undoes(const Json& application) {
  const ObjectId id = ObjectId::of(application);
  if (id.ns != kAdministratorsNamespace || !sources_.hub_link().is_rollback() || hub_rolls_back(application))
    return false;
  const Json source = TRY(account_.neighbour(sources_gvr(), json::str(application, {"spec", "source"}), id.ns));
  return !annotation_in(source, kExpectedRevision).empty();
}

}  // namespace skerry::gitops
