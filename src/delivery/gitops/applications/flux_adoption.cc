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

bool records_same_release(const Json& helm_record, const Release& release, const Json& values) {
  const auto chart_version = [](const Json& metadata) {  // Flux may append a digest or a commit.
    const std::string version = json::str(metadata, "version");
    return json::str(metadata, "name") + " " + version.substr(0, version.find('+'));
  };
  const Json described = json::parse_json(release.helm.description).value_or(Json());
  const std::string status = json::str(helm_record, {"info", "status"});
  return (status == "deployed" || status == "superseded") &&
         chart_version(json::find(helm_record, {"chart", "metadata"})) ==
             chart_version(json::find(described, "metadata")) &&
         json::object_or_empty(json::find(helm_record, "config")) == json::object_or_empty(values);
}

}  // namespace

std::string adoption_mark(const Json& definition) {
  const Json& spec = json::find(definition, "spec");
  return tree::digest_of(json::dump(json::find(spec, "postRenderers")) + json::dump(json::find(spec, "commonMetadata")))
      .substr(0, 16);
}

bool was_applied_by_flux(const Json& live, const Json& application) {
  const Json &own = json::find(application, {"spec", "flux", "labels"}),
             &its = json::find(live, {"metadata", "labels"});
  const auto has_label = [&](const std::string& key) { return own.contains(key) && own[key] == json::find(its, key); };
  const auto has_owner = [&](const std::string& group) {
    return has_label(group + "/name") && has_label(group + "/namespace");
  };
  return (has_owner("kustomize.toolkit.fluxcd.io") || has_owner("helm.toolkit.fluxcd.io")) &&
         annotation_in(live, kApplicationMark).empty();
}

Status continue_flux_release(Release& release, const Account& account, const Json& definition, const Json& helm_record,
                             const Json& values) {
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
        !records_same_release(helm_record, release, values))
      return {};
    std::map<std::string, Json> by_key;
    for (const Release::Item& item : release.items)  // The manifest has neither hooks nor the files of crds/.
      if (!annotation_in(item.object(), "helm.sh/hook").empty() || item.id.kind == "CustomResourceDefinition")
        by_key[item.id.key()] = item.object();
    std::vector<Json> objects = TRY(objects_in_helm_record(helm_record, account));
    for (const Json& object : objects) by_key[ObjectId::of(object).key()] = object;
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
