// Decides when an Application leaves a CRD as it is, because objects would lose the fields that the CRD loses.
#include <algorithm>

#include "delivery/gitops/applications/account.h"
#include "delivery/gitops/applications/crd_fields.h"
#include "kube/api/apply/compare.h"
#include "kube/api/apply/merge.h"

namespace skerry::gitops {
namespace {

// Somebody else may have added values to an entry of a map or list that an Application has set.
void keep_only_leaves(api::FieldSet& fields) {
  fields.member = fields.member && fields.below.empty();
  for (auto& [step, below] : fields.below) keep_only_leaves(below);
}

// Removes the values that an Application has set. False if a webhook has converted them from another version.
bool remove_applied_values(Json& object, const api::Object& stored, const api::Resource& row, const Json& crd) {
  for (const api::ManagedEntry& entry : api::read_managed(stored.managed_fields())) {
    if (entry.manager.name != kFieldManager) continue;
    if (entry.manager.api_version != row.gvr().api_version() && has_conversion_webhook(crd)) return false;
    const api::MergeType type(*row.schema);
    api::FieldSet applied = api::fields_of(type, object);
    keep_only_leaves(applied);
    applied.intersect(fields_of_entry(entry));
    api::remove_fields(type, object, applied);
  }
  return true;
}

bool has_other_author(const api::ManagedEntries& owners) {
  return std::ranges::any_of(owners, [](const api::ManagedEntry& entry) {
    return entry.manager.name != kFieldManager && entry.fields.contains("\"f:versions\"");
  });
}

}  // namespace

Comparison::Contest Account::contest_about_shared_crd(const Release::Item& item, const Json& live) const {
  if (item.is_bundled || !lacks_fields_of(live, item.object())) return Comparison::kUncontested;
  // Otherwise an object that uses a missing field is refused, which reports itself.
  return ignores_unknown_fields_ ? Comparison::kShared : Comparison::kSharedWithoutLoss;
}

Result<std::optional<Comparison::Contest>> Account::spare_crd(const Release::Item& item, const Json& live,
                                                              const api::ManagedEntries& owners) const {
  const std::optional<Comparison::Contest> writes, reported = Comparison::kSpared;
  const Json crd = item.object(), previous = owns(live) && !rolls_back_ ? previous_(item.id) : Json();
  const bool is_changed = !previous.is_null() && json::find(previous, "spec") != json::find(crd, "spec");
  // A change in the Source may remove fields. A chart's crds/ is no such request, because Helm never updates it.
  if (is_changed && !item.is_bundled) return writes;
  // The API server refuses to drop a stored version, which the rollback then reports.
  if (rolls_back_ && lacks_stored_version_of(crd, live)) return writes;
  if (lacks_fields_of(crd, live)) {
    if (!lacks_fields_of(live, crd)) return item.is_bundled ? Comparison::kUncontested : reported;
    const bool replaces_own = owns(live) && (is_changed || is_undoing_ || !has_other_author(owners));
    if (item.is_bundled && !replaces_own) return reported;
  }
  const std::string loser = TRY(object_that_loses_value(crd, live));
  if (loser.empty()) return writes;
  if (!is_changed) return reported;
  // The rest of the chart may need the new fields.
  return Error(Reason::kInvalid,
               "it would drop a value of " + loser + "; remove the value, or apply the CRD with kubectl");
}

bool Account::is_applied_again(const Json& object) const {
  if (owns(object)) return keys_.contains(ObjectId::of(object).key());
  const auto [ns, name] = api::split_key(annotation_in(object, kApplicationMark));
  if (!is_undoing_ || name.empty()) return false;
  const Result<api::ObjectPtr> owner = context_.client.get(applications_gvr(), ns, name);
  return owner && other_rolls_back_((*owner)->json());
}

Result<std::string> Account::object_that_loses_value(const Json& crd, const Json& live) const {
  const std::string storage_version = new_storage_version(crd, live);
  const Json& storage_schema = schema_of_version(crd, storage_version);
  for (const Json& version : json::list_of(json::find(live, "spec"), "versions")) {
    const std::string name = json::str(version, "name");
    const Json& live_schema = schema_of_version(live, name);
    std::vector schemas{&schema_of_version(crd, name), &storage_schema};
    std::erase_if(schemas, [&](const Json* one) { return one->is_null() || !may_drop_values_of(*one, live_schema); });
    const api::ResourcePtr row =
        context_.catalog.find(json::str(live, {"spec", "group"}), name, json::str(live, {"spec", "names", "plural"}));
    if (!row || schemas.empty()) continue;
    const api::List objects = TRY(context_.client.list(row->gvr()));
    for (const api::ObjectPtr& stored : objects.items) {
      Json object = stored->json();
      const ObjectId id = ObjectId::of(object);
      if (is_applied_again(object) && !remove_applied_values(object, *stored, *row, live)) continue;
      for (const Json* schema : schemas)
        if (loses_value(object, *schema, live_schema)) return id.text();
    }
  }
  return std::string();
}

}  // namespace skerry::gitops
