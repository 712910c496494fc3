#include "delivery/gitops/applications/flux_adoption.h"

#include <algorithm>

#include "delivery/gitops/applications/account.h"
#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/flux/bootstrap.h"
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

// Flux may replace the version's build metadata with the first 12 digits of the source's commit or digest.
bool is_same_chart_version(const std::string& recorded, const std::string& rendered, const std::string& revision) {
  constexpr size_t kDigits = 12;
  if (recorded == rendered) return true;
  const size_t plus = recorded.find('+');
  if (plus == std::string::npos || recorded.substr(0, plus) != rendered.substr(0, rendered.find('+'))) return false;
  const std::string digits = recorded.substr(plus + 1, kDigits);
  return digits.size() == kDigits && revision.find(digits) != std::string::npos;
}

bool records_same_release(const Json& helm_record, const Release& release, const Json& values,
                          const std::string& revision) {
  const Json described = json::parse_json(release.helm.description).value_or(Json());
  const Json &recorded = json::find(helm_record, {"chart", "metadata"}), &rendered = json::find(described, "metadata");
  const std::string status = json::str(helm_record, {"info", "status"});
  return (status == "deployed" || status == "superseded") &&
         json::str(recorded, "name") == json::str(rendered, "name") &&
         is_same_chart_version(json::str(recorded, "version"), json::str(rendered, "version"), revision) &&
         json::object_or_empty(json::find(helm_record, "config")) == json::object_or_empty(values);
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

// Gives `rendered` each value on which the record and the live object agree.
void take_confirmed_values(Json& rendered, const Json& recorded, const Json& live) {
  if (recorded.is_null()) return;
  if (recorded == live) {
    rendered = recorded;
  } else if (rendered.is_object() && recorded.is_object()) {
    for (const auto& item : recorded.items())
      if (const Json& actual = json::find(live, item.key());
          rendered.contains(item.key()) || (!actual.is_null() && item.value() == actual))
        take_confirmed_values(rendered[item.key()], item.value(), actual);
  } else if (rendered.is_array() && recorded.is_array() && live.is_array()) {
    for (size_t i = 0; i < std::min({rendered.size(), recorded.size(), live.size()}); ++i)
      take_confirmed_values(rendered[i], recorded[i], live[i]);
  }
}

// Whether the live object has each value of the record.
bool is_confirmed(const Json& recorded, const Json& live) {
  if (recorded.is_object()) {
    for (const auto& item : recorded.items())
      if (!is_confirmed(item.value(), json::find(live, item.key()))) return false;
    return true;
  }
  if (!recorded.is_array() || !live.is_array()) return recorded == live;
  return std::equal(recorded.begin(), recorded.end(), live.begin(), live.end(), is_confirmed);
}

// What is applied for an object of Helm's record, or null. `rendered` is null if the chart has no such object.
Result<Json> object_to_continue(const Json& recorded, const Json& rendered, Account& account,
                                const std::string& storage_namespace) {
  const ObjectId id = ObjectId::of(recorded);
  const bool is_beside_record = id.ns == storage_namespace && account.serves(id);
  if (is_beside_record && !rendered.is_null()) return recorded;
  const Json live = TRY(account.get(id)), comparable = with_encoded_string_data(recorded);
  if (rendered.is_null())
    return account.owns(live) && (is_beside_record || is_confirmed(comparable, live)) ? recorded : Json();
  Json object = with_encoded_string_data(rendered);
  take_confirmed_values(object, comparable, live);
  return object;
}

}  // namespace

std::string adoption_mark(const Json& definition) {
  const Json& spec = json::find(definition, "spec");
  return tree::digest_of(json::dump(json::find(spec, "postRenderers")) + json::dump(json::find(spec, "commonMetadata")))
      .substr(0, 16);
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
                             const Json& values, const std::string& revision) {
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
        !records_same_release(helm_record, release, values, revision))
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
    release.items = TRY(Release::of(std::move(objects))).items;
  }
  release.provenance["adopted"] = true;
  release.provenance["occasion"] = "restore";
  return {};
}

Status add_flux_leftovers(Record& record, Account& account, const Release& release, const Json& definition,
                          const Json& helm_record) {
  std::vector<ObjectId> ids = ids_in_inventory(definition);
  const std::vector<Json> recorded = TRY(objects_in_helm_record(helm_record, account));
  // Flux prunes nothing from a release that stays as it is.
  if (!continues_flux_release(release))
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
