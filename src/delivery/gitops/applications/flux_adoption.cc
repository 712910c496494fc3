#include "delivery/gitops/applications/flux_adoption.h"

#include <algorithm>

#include "delivery/gitops/applications/account.h"
#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/applications/takeover.h"
#include "delivery/gitops/flux/bootstrap.h"
#include "delivery/render/render.h"
#include "lib/base/semver.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {
namespace {

// An entry's id is "NAMESPACE_NAME_GROUP_KIND", with "__" for each colon in the name.
std::vector<ObjectId> ids_in_inventory(const Json& kustomization) {
  std::vector<ObjectId> ids;
  for (const Json& entry : json::list_of(json::find(kustomization, {"status", "inventory"}), "entries")) {
    const std::string text = json::str(entry, "id");
    const std::vector<std::string_view> parts = split(text, '_');
    if (parts.size() < 4) continue;
    std::string name(parts[1]);
    for (size_t i = 2; i + 2 < parts.size(); ++i) name.append("_").append(parts[i]);
    for (size_t at = name.find("__"); at != std::string::npos; at = name.find("__")) name.replace(at, 2, ":");
    const std::string group(parts[parts.size() - 2]);
    ids.push_back({(group.empty() ? "" : group + "/") + json::str(entry, "v"), std::string(parts.back()),
                   std::string(parts[0]), std::move(name)});
  }
  return ids;
}

Result<std::vector<Json>> objects_in_helm_record(const Json& helm_record, const Account& account) {
  auto objects = json::parse_yaml_stream(json::str(helm_record, "manifest"), json::DuplicateKeys::kLastWins);
  // The parser's message may quote a Secret.
  if (!objects) return Error(Reason::kInvalid, "the manifest in Helm's last release record is not valid YAML");
  std::erase_if(*objects, [](const Json& object) { return !json::find(object, "metadata").is_object(); });
  for (Json& object : *objects) {
    ObjectId id = ObjectId::of(object);
    if (id.ns.empty()) id.ns = json::str(helm_record, "namespace");
    if (const std::string ns = account.canonical(id).ns; !ns.empty()) object["metadata"]["namespace"] = ns;
    else object["metadata"].erase("namespace");
  }
  return objects;
}

// Flux may normalize the version and replace its build metadata with the first 12 digits of the source's commit or
// digest. With valuesFiles, the metadata ends with the generation of the HelmChart.
bool is_same_chart_version(const std::string& recorded, const std::string& rendered, const std::string& revision,
                           bool has_values_files) {
  constexpr size_t kDigits = 12;
  if (recorded == rendered) return !has_values_files;
  const auto of_flux = SemanticVersion::parse(recorded), own = SemanticVersion::parse(rendered);
  if (!of_flux || !own || of_flux->compare(*own) != 0) return false;
  std::vector<std::string_view> parts = split(of_flux->metadata, '.');
  if (has_values_files) {
    if (parts.empty() || !parse_int(parts.back())) return false;
    parts.pop_back();
    if (parts.empty()) return true;
  }
  return parts.size() == 1 && parts[0].size() == kDigits && revision.find(parts[0]) != std::string::npos;
}

bool records_same_release(const Json& helm_record, const Release& release, const render::Recipe& recipe,
                          const std::string& revision) {
  const Json described = json::parse_json(release.helm.description).value_or(Json());
  const Json &recorded = json::find(helm_record, {"chart", "metadata"}), &rendered = json::find(described, "metadata");
  const std::string status = json::str(helm_record, {"info", "status"});
  return (status == "deployed" || status == "superseded") &&
         json::str(recorded, "name") == json::str(rendered, "name") &&
         is_same_chart_version(json::str(recorded, "version"), json::str(rendered, "version"), revision,
                               recipe.flux.contains("valuesFiles")) &&
         json::object_or_empty(json::find(helm_record, "config")) == json::object_or_empty(recipe.values);
}

// A Secret as the API server stores it, so that it can be compared with the live one.
Json with_encoded_string_data(Json object) {
  if (!ObjectId::of(object).is("", "Secret")) return object;
  const Json texts = json::object_or_empty(json::find(object, "stringData"));
  object.erase("stringData");
  if (!texts.empty() && !json::find(object, "data").is_object()) object["data"] = Json::object();
  for (const auto& item : texts.items()) object["data"][item.key()] = base64_encode(json::str(texts, item.key()));
  return object;
}

// The chart's value where the record has it too, and otherwise the live one. Null if the field is left out.
// The result is written to Helm's next record, so with `is_confidential` it has no live value that this one lacks.
Json value_to_continue(const Json& recorded, const Json& rendered, const Json& live, bool is_confidential) {
  if (recorded == rendered) return rendered;
  if (live.is_object() && (recorded.is_object() || rendered.is_object())) {
    Json out = Json::object();
    for (const Json* side : {&recorded, &rendered})
      for (const auto& item : json::object_or_empty(*side).items()) {
        const std::string& key = item.key();
        if (side == &rendered && recorded.contains(key)) continue;
        Json value = value_to_continue(json::find(recorded, key), json::find(rendered, key), json::find(live, key),
                                       is_confidential);
        if (!value.is_null()) out[key] = std::move(value);
      }
    return out;
  }
  if (is_confidential) return recorded == live ? live : rendered;
  Json out = live;
  const auto is_like_live = [&](const Json& list) { return list.is_array() && list.size() == live.size(); };
  if (!live.is_array() || !is_like_live(recorded) || !is_like_live(rendered)) return out;
  for (size_t i = 0; i < live.size(); ++i)
    if (const Json& name = json::find(live[i], "name"); name.is_string() && name == json::find(rendered[i], "name"))
      out[i] = value_to_continue(recorded[i], rendered[i], live[i], is_confidential);
  return out;
}

// What is applied for an object of Helm's record, or null. `rendered` is null if the chart has no such object.
Result<Json> object_to_continue(const Json& recorded, const Json& rendered, Account& account,
                                const std::string& storage_namespace) {
  const ObjectId id = ObjectId::of(rendered.is_null() ? recorded : rendered);
  const Result<api::ObjectPtr> stored = account.read(id);
  const Json live = TRY(value_if_there(stored)), comparable = with_encoded_string_data(recorded);
  if (rendered.is_null() && !account.owns(live)) return Json();
  if (rendered.is_null() && !id.holds_only_values())
    return manifest_of_replaced_managers(live, api::read_managed((*stored)->managed_fields()));
  Json object = with_encoded_string_data(rendered);
  if (!live.is_null()) object = value_to_continue(comparable, object, live, id.holds_only_values());
  const Json& data = json::object_or_empty(json::find(comparable, "data"));
  if (id.is("", "Secret") && id.ns == storage_namespace && !data.empty()) object["data"] = data;
  // The chart generates such a value, and a new one could lock an application out of its data.
  for (const auto& item : data.items())
    if (const Json& chosen = json::find(object, {"data", item.key()}),
        &current = json::find(live, {"data", item.key()});
        id.holds_only_values() && !chosen.is_null() && (!current.is_null() || id.is("", "Secret")) &&
        chosen != current && chosen != item.value() && current != item.value())
      return Error(Reason::kConflict, "the key " + item.key() + " of " + id.text() +
                                          " differs between the chart, Helm's record and the cluster");
  return object;
}

}  // namespace

std::string adoption_mark(const Json& definition) {
  const Json& spec = json::find(definition, "spec");
  std::string text = json::dump(json::find(spec, "postRenderers")) + json::dump(json::find(spec, "commonMetadata"));
  for (const char* field : {"valuesFile", "valuesFiles"})
    if (const Json& files = json::find(spec, {"chart", "spec", field}); !files.empty()) text += json::dump(files);
  return tree::digest_of(text).substr(0, 16);
}

bool was_applied_by_flux(const Json& live, const Json& application) {
  if (annotation_in(application, kAdoptedFromFlux).empty()) return false;
  const Json &own = json::find(application, {"spec", "flux", "labels"}),
             &its = json::find(live, {"metadata", "labels"});
  const auto has_label = [&](const std::string& key) { return own.contains(key) && own[key] == json::find(its, key); };
  const auto has_owner = [&](const std::string& group) {
    return has_label(group + "/name") && has_label(group + "/namespace");
  };
  return (has_owner("kustomize.toolkit.fluxcd.io") || has_owner("helm.toolkit.fluxcd.io")) &&
         annotation_in(live, kApplicationMark).empty();
}

Status continue_flux_release(Release& release, Account& account, const Json& definition, const Json& helm_record,
                             const render::Recipe& recipe, const std::string& revision) {
  if (release.helm.name.empty()) {
    // Flux knows no hooks in a Kustomization, so it has applied them like other objects.
    std::set<std::string> applied;
    for (const ObjectId& id : ids_in_inventory(definition)) applied.insert(id.key());
    const auto is_new_hook = [&](const Release::Item& item) {
      return !item.hooks.empty() && !applied.contains(item.id.key());
    };
    if (applied.empty() || std::ranges::any_of(release.items, is_new_hook)) return {};
  } else {
    if (annotation_in(definition, kAdoptedFromFlux) != adoption_mark(definition) ||
        !records_same_release(helm_record, release, recipe, revision))
      return {};
    std::map<std::string, Json> rendered, by_key;
    for (const Release::Item& item : release.items) {
      const std::string key = account.canonical(item.id).key();
      const Json& object = rendered[key] = item.object();
      // The manifest has neither hooks nor the files of crds/.
      if (!annotation_in(object, "helm.sh/hook").empty() || item.id.kind == "CustomResourceDefinition")
        by_key[key] = object;
    }
    const std::string storage_namespace =
        json::str(definition, {"spec", "storageNamespace"}, ObjectId::of(definition).ns);
    std::vector<Json> objects = TRY(objects_in_helm_record(helm_record, account));
    for (const Json& recorded : objects) {
      const std::string key = ObjectId::of(recorded).key();
      Json object = TRY(object_to_continue(recorded, rendered[key], account, storage_namespace));
      if (!object.is_null()) by_key[key] = std::move(object);
    }
    objects.clear();
    for (auto& entry : by_key) objects.push_back(std::move(entry.second));
    Release continued = TRY(Release::of(std::move(objects)));
    for (const Release::Item& former : release.items)
      if (former.is_bundled)
        for (Release::Item& item : continued.items) item.is_bundled |= item.id.key() == former.id.key();
    release.items = std::move(continued.items);
  }
  release.provenance["adopted"] = true;
  release.provenance["occasion"] = "restore";
  return {};
}

Status add_flux_leftovers(Record& record, Account& account, const Release& release, const Json& definition,
                          const Json& helm_record) {
  // Flux prunes nothing from a Helm release that stays as it is.
  if (!release.helm.name.empty() && continues_flux_release(release)) return {};
  std::vector<ObjectId> ids = ids_in_inventory(definition);
  const std::vector<Json> recorded = TRY(objects_in_helm_record(helm_record, account));
  for (const Json& object : recorded) ids.push_back(ObjectId::of(object));
  const std::set<std::string> wanted = object_keys(release);
  for (const ObjectId& id : ids) {
    if (wanted.contains(id.key()) || record.find(id) != nullptr) continue;
    // The stopped controllers stay, although they are left out of each rendering.
    if (const Json live = TRY(account.get(id)); account.owns(live) && !flux::installs_controller(live))
      record.objects.push_back({.id = id, .adopted = true});
  }
  return {};
}

}  // namespace skerry::gitops
