#include "delivery/gitops/translate/foreign_crds.h"

#include <algorithm>

#include "kube/api/custom_kind.h"
#include "kube/api/translated_kind.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {
namespace {

constexpr char kReplacedDefinition[] = "skerry.io/adopted";

Json foreign_crd_spec(const ForeignKind& kind) {
  Json version = *json::parse_json(R"({
    "served": true, "subresources": {"status": {}},
    "additionalPrinterColumns": [
      {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"},
      {"name": "Ready", "type": "string", "jsonPath": ".status.conditions[?(@.type==\"Ready\")].status"},
      {"name": "Status", "type": "string", "jsonPath": ".status.conditions[?(@.type==\"Ready\")].message"}],
    "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true, "properties": {
      "spec": {"type": "object", "x-kubernetes-preserve-unknown-fields": true},
      "status": {"type": "object", "x-kubernetes-preserve-unknown-fields": true,
                 "default": {"observedGeneration": -1}}}}}})");
  version["schema"]["openAPIV3Schema"]["description"] = kind.translated
                                                            ? "Skerry translates it into Sources and Applications."
                                                            : "Skerry stores it and does not act on it.";
  if (!kind.columns.is_null()) version["additionalPrinterColumns"] = kind.columns;
  Json spec = {{"group", kind.group}, {"scope", "Namespaced"}};
  spec["names"] = {{"kind", kind.kind}, {"plural", kind.plural}, {"singular", to_lower(kind.kind)}};
  if (!kind.short_names.empty()) spec["names"]["shortNames"] = kind.short_names;
  for (const std::string& name : kind.versions) {
    version["name"] = name;
    version["storage"] = name == kind.versions[0];
    spec["versions"].push_back(version);
  }
  return spec;
}

Status install_foreign_crd(client::Client& client, const ForeignKind& kind, bool create, bool replace = false) {
  const std::string name = kind.gvr().group_resource();
  const auto there = client.get(api::kCustomResourceDefinitions, "", name);
  if (!there && !there.error().is(Reason::kNotFound)) return there.error();
  const bool is_real = there && !api::is_translated_definition((*there)->meta());
  if (there ? (is_real && !replace) || (*there)->meta().deleting : !create) return {};
  Json crd = there ? (*there)->json() : Json();
  crd["spec"] = foreign_crd_spec(kind);
  const std::string digest = tree::digest_of(json::dump(crd["spec"])).substr(0, 16) + ".";
  if (!there) {
    crd["apiVersion"] = api::kCustomResourceDefinitions.api_version();
    crd["kind"] = "CustomResourceDefinition";
    crd["metadata"]["name"] = name;
    crd["metadata"]["labels"][api::kTranslatedKindLabel] = digest + "1";
    const auto made = client.create(api::kCustomResourceDefinitions, "", std::move(crd));
    return made || made.error().is(Reason::kAlreadyExists) ? Status() : made.error();
  }
  if (!is_real && json::str(crd, {"metadata", "labels", api::kTranslatedKindLabel}).starts_with(digest)) return {};
  if (is_real) crd["metadata"]["annotations"][kReplacedDefinition] = "true";
  api::Request trial;  // only the server can tell whether the generation changes
  trial.verb = api::Verb::kUpdate;
  trial.gvr = api::kCustomResourceDefinitions;
  trial.name = name;
  trial.body = crd;
  trial.options.dry_run = true;
  const int64_t generation = TRY(client.send(std::move(trial))).object->meta().generation;
  crd["metadata"]["labels"][api::kTranslatedKindLabel] = digest + std::to_string(generation);
  TRY(client.update(api::kCustomResourceDefinitions, "", std::move(crd)));
  return {};
}

}  // namespace

Definer definer_of(const api::Catalog& catalog, const ForeignKind& kind) {
  const api::ResourcePtr row = catalog.find_any_version(kind.group, kind.plural);
  if (!row) return Definer::kNobody;
  return row->custom && api::is_translated_definition(api::definition_of(*row)->meta()) ? Definer::kSkerry
                                                                                        : Definer::kAnother;
}

bool has_real_controllers(const api::Catalog& catalog, const Dialect& dialect) {
  return std::ranges::any_of(dialect.kinds, [&](const ForeignKind& kind) {
    return kind.translated && definer_of(catalog, kind) == Definer::kAnother;
  });
}

Status install_foreign_crds(client::Client& client, const Dialect& dialect, bool create) {
  for (const ForeignKind& kind : dialect.kinds) TRY(install_foreign_crd(client, kind, create));
  return {};
}

Status replace_real_crd(client::Client& client, const ForeignKind& kind) {
  return install_foreign_crd(client, kind, /*create=*/false, /*replace=*/true);
}

bool has_replaced_real_crd(const api::Object& crd) {
  return api::is_translated_definition(crd.meta()) &&
         !json::str(crd.json(), {"metadata", "annotations", kReplacedDefinition}).empty();
}

}  // namespace skerry::gitops
