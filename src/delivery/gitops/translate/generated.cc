#include "delivery/gitops/translate/generated.h"

#include <algorithm>

#include "delivery/gitops/sources/sources.h"
#include "delivery/gitops/translate/foreign_crds.h"
#include "kube/api/application.h"
#include "kube/api/view.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

bool may_be_shared(const ObjectId& id) { return id.is("skerry.io", "Source") || id.is("", "Secret"); }

}  // namespace

std::vector<std::string> owners_of_generated(const Json& object) {
  const std::string list = annotation_in(object, kTranslatedFrom);
  std::vector<std::string> owners;
  for (std::string_view owner : split(list, ','))
    if (!owner.empty()) owners.emplace_back(owner);
  return owners;
}

std::vector<api::Gvr> generated_collections(const api::Catalog& catalog, const Dialect& dialect) {
  std::vector<api::Gvr> all;
  if (!has_real_controllers(catalog, dialect))  // or they are the real controllers' to keep
    for (const ForeignKind& kind : dialect.kinds)
      if (kind.makes_applications && catalog.find(kind.gvr())) all.push_back(kind.gvr());
  all.insert(all.end(), {applications_gvr(), sources_gvr(), api::kSecrets});
  return all;
}

Result<std::vector<Generated::Owned>> Generated::owned() {
  api::Options options;
  options.label_selector = std::string(kTranslatorLabel) + "=" + dialect_.name;
  const std::string key = owner_.key();
  std::vector<Owned> found;
  for (const api::Gvr& gvr : generated_collections(lookup_.context.catalog, dialect_))
    for (const std::string& ns : std::set<std::string>{owner_.ns, kAdministratorsNamespace}) {
      const api::List all = TRY(client_.list(gvr, ns, options));
      for (const api::ObjectPtr& stored : all.items) {
        if (api::annotations_in(*stored)[kTranslatedFrom].find(key) == std::string::npos) continue;
        Json object = TRY(lookup_.get(gvr, ns, stored->meta().name));
        if (annotation_lists(object, kTranslatedFrom, key)) found.push_back({gvr, std::move(object)});
      }
    }
  return found;
}

Result<Json> Generated::write(Json wanted, bool by_tenant) {
  const ObjectId id = ObjectId::of(wanted);
  const api::ResourcePtr row = lookup_.context.catalog.find_kind(id.api_version, id.kind);
  if (!row) return Error(Reason::kServiceUnavailable, "the kind " + id.kind + " is not served yet");
  if (id.ns != owner_.ns && (by_tenant || id.ns != kAdministratorsNamespace))
    return Error(Reason::kForbidden, "it may not create the " + id.text());
  if (by_tenant && id.is("skerry.io", "Application"))
    if (api::account_of_application(id.ns, wanted).empty()) wanted["spec"]["serviceAccountName"] = "default";

  const Json old = TRY(lookup_.get(row->gvr(), id.ns, id.name));
  std::vector<std::string> owners = owners_of_generated(old);
  if (std::ranges::count(owners, owner_.key()) == 0) {
    if (!old.is_null() && (owners.empty() || !may_be_shared(id)))
      return Error(Reason::kAlreadyExists, "the " + id.text() + " exists and does not belong to this " + owner_.kind);
    owners.push_back(owner_.key());
  }
  Json object = old.is_null() ? wanted : old;
  for (const char* field : {"spec", "data"})
    if (wanted.contains(field)) object[field] = wanted[field];
  Json& meta = object["metadata"];
  if (owners.size() == 1 && client::is_written_by_tenant(object)) meta["annotations"].erase(client::kWrittenByTenant);
  for (const char* field : {"labels", "annotations"})
    for (const auto& item : json::object_or_empty(json::find(wanted, {"metadata", field})).items())
      meta[field][item.key()] = item.value();
  for (const std::string& finalizer : json::strings(json::find(wanted, {"metadata", "finalizers"})))
    if (std::ranges::count(json::strings(json::find(meta, "finalizers")), finalizer) == 0)
      meta["finalizers"].push_back(finalizer);
  meta["labels"][kTranslatorLabel] = dialect_.name;
  meta["annotations"][kTranslatedFrom] = join(owners, ",");
  // Admission does not see for whom the translator writes.
  if (by_tenant) meta["annotations"][client::kWrittenByTenant] = "true";
  if (object == old) return object;
  // An update that only lacks the defaults writes nothing.
  return TRY(old.is_null() ? client_.create(row->gvr(), id.ns, std::move(object))
                           : client_.update(row->gvr(), id.ns, std::move(object)))
      ->json();
}

// True if it is no longer this owner's.
Result<bool> Generated::remove(Owned& owned, bool orphan) {
  Json& object = owned.object;
  const ObjectId id = ObjectId::of(object);
  std::vector<std::string> others = owners_of_generated(object);
  std::erase(others, owner_.key());
  if (!others.empty() || (orphan && id.api_version != applications_gvr().api_version() && !may_be_shared(id))) {
    object["metadata"]["annotations"][kTranslatedFrom] = join(others, ",");
    TRY(client_.update(owned.gvr, id.ns, object));
    return true;
  }
  if (orphan && id.is("skerry.io", "Application") && json::str(object, {"spec", "deletionPolicy"}) != "Orphan") {
    object["spec"]["deletionPolicy"] = "Orphan";
    TRY(client_.update(owned.gvr, id.ns, object));
  }
  if (json::find(object, {"metadata", "deletionTimestamp"}).is_null())
    if (Status gone = client_.remove(owned.gvr, id.ns, id.name); !gone && !gone.error().is(Reason::kNotFound))
      return gone.error();
  return TRY(lookup_.get(owned.gvr, id.ns, id.name)).is_null();
}

Status Generated::keep(std::vector<Json>& wanted, bool by_tenant) {
  std::set<std::string> keys, names;
  for (Json& object : wanted) {
    object = TRY(write(std::move(object), by_tenant));
    const ObjectId id = ObjectId::of(object);
    keys.insert(id.key());
    names.insert(id.api_version + id.kind + id.name);
  }
  std::vector<Owned> all = TRY(owned());
  for (Owned& one : all) {
    const ObjectId id = ObjectId::of(one.object);
    // An Application that goes on in another namespace, with other rights, does not uninstall anything.
    const bool moved = names.contains(id.api_version + id.kind + id.name);
    if (!keys.contains(id.key())) TRY(remove(one, moved));
  }
  return {};
}

Result<bool> Generated::remove_all(bool orphan) {
  bool all_gone = true;
  std::vector<Owned> all = TRY(owned());
  for (Owned& one : all) {
    if (!all_gone && may_be_shared(ObjectId::of(one.object))) break;  // they outlive the Applications
    all_gone &= TRY(remove(one, orphan));
  }
  return all_gone;
}

}  // namespace skerry::gitops
