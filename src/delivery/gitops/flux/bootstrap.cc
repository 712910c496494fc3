#include "delivery/gitops/flux/bootstrap.h"

#include <algorithm>

#include "delivery/gitops/applications/takeover.h"
#include "delivery/gitops/flux/artifacts.h"
#include "delivery/gitops/flux/kinds.h"
#include "delivery/render/flux_options.h"
#include "delivery/render/flux_root.h"
#include "delivery/render/flux_root_inputs.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"

namespace skerry::gitops::flux {
namespace {

// On a root Kustomization that is in the repository. Its settings must not be used to build another commit.
constexpr char kFromRepository[] = "skerry.io/from-repository";
constexpr char kFluxInstanceCrd[] = "fluxinstances.fluxcd.controlplane.io";

bool is_applied_by_root(const Json& object) {
  return !client::is_written_by_tenant(object) &&
         annotation_in(object, kApplicationMark) == api::make_key(kAdministratorsNamespace, kRoot);
}

bool has_bootstrap_name(const ObjectId& id) { return id.ns == kHome && id.name == kHome; }

bool stands_for_root(const Json& kustomization, const Json& root) {
  return render::is_flux_root_kustomization(kustomization, json::str(root, {"spec", "path"}));
}

void note_what_flags_override(const Json& repository, const Json& root, api::IgnoredFields& ignored) {
  const api::FieldPlace spec(ignored, json::find(repository, "spec"), "spec");
  const Json& git = json::find(root, {"spec", "git"});
  if (spec["url"].text() != json::str(root, {"status", "url"})) spec["url"].ignore("--gitops overrides it");
  const std::string branch = spec["ref"]["branch"].text();
  if (spec["ref"].value().size() > 1 || !json::str(root, {"status", "revision"}).starts_with(branch + "@"))
    spec["ref"].ignore("--gitops-ref overrides it");
  if (!git.contains("verify") && !json::find(root, {"spec", "oci"}).contains("verify"))
    spec["verify"].ignore("set --gitops-signers-file instead");
  if (!spec["include"].value().empty()) spec["include"].ignore("it does not apply to the cluster's own directory");
}

// The fields of a live object's spec that do not come from the repository.
Result<Json> added_to_spec(Lookup& lookup, const std::string& kind, const std::string& ns, const std::string& name) {
  const auto stored = lookup.context.client.get(find_kind(kind)->gvr(), ns, name);
  if (!stored) return stored.error().is(Reason::kNotFound) ? Result<Json>(Json()) : stored.error();
  const Json added = without_applied_fields((*stored)->json(), api::read_managed((*stored)->managed_fields()));
  return json::find(added, "spec");
}

// Tells the renderer which settings hold for every commit (render/flux_root.h).
Status add_live_settings(Lookup& lookup, const Json& kustomization, Json& options) {
  options["fromRepository"] = true;
  if (render::is_only_created(kustomization)) options["unmanaged"] = true;
  const ObjectId id = ObjectId::of(kustomization);
  const Json added = TRY(added_to_spec(lookup, id.kind, id.ns, id.name));
  api::IgnoredFields reported;
  if (!added.empty())
    options["additions"] = TRY(render::flux_kustomization_options(kustomization, {reported, added, "spec"}));
  const Json source = TRY(added_to_spec(lookup, render::flux_root_source_kind(kustomization), kHome, kHome));
  if (source.contains("ignore")) options["additions"]["sources"] = options["sources"];
  return {};
}

// Whether the root is rendered again when the operator's CRD appears: its Kustomization watches for that.
bool watches_for_operator(const Json& application, const render::Rendered& rendered) {
  const ObjectId id = ObjectId::of(application);
  return id.ns == kAdministratorsNamespace && id.name == kRoot &&
         std::ranges::any_of(rendered.objects,
                             [&](const Json& object) { return stands_for_root(object, application); });
}

// Why a FluxInstance is skipped; empty if it is not. One that exists never is, because pruning it would uninstall Flux.
Result<std::string> why_instance_is_skipped(const Json& application, const render::Rendered& rendered,
                                            const ObjectId& id, client::Client& client) {
  const auto exists = [&](const api::Gvr& gvr, const std::string& ns, const std::string& name) -> Result<bool> {
    const auto found = client.get(gvr, ns, name);
    if (!found && !found.error().is(Reason::kNotFound)) return found.error();
    return found.has_value();
  };
  if (TRY(exists({"fluxcd.controlplane.io", "v1", "fluxinstances"}, id.ns, id.name))) return std::string();
  const auto root = client.get(sources_gvr(), kAdministratorsNamespace, kRoot);
  if (root && !json::find((*root)->json(), {"spec", "supplied"}).is_null())
    return std::string("Flux's controllers would follow Git instead of the hub");
  const auto is_crd = [](const Json& object) { return ObjectId::of(object).name == kFluxInstanceCrd; };
  if (!watches_for_operator(application, rendered) || std::ranges::any_of(rendered.objects, is_crd) ||
      TRY(exists(api::kCustomResourceDefinitions, "", kFluxInstanceCrd)))
    return std::string();
  return std::string("the Flux Operator is not installed");
}

}  // namespace

Result<std::string> root_source_name(Lookup& lookup) {
  const Json root = TRY(lookup.get(applications_gvr(), kAdministratorsNamespace, kRoot));
  return json::str(root, {"spec", "source"}, kRoot);
}

bool is_root_source(const Json& repository) {
  return has_bootstrap_name(ObjectId::of(repository)) && is_applied_by_root(repository);
}

Result<bool> is_root_kustomization(Lookup& lookup, const Json& kustomization) {
  if (json::str(kustomization, "kind") != "Kustomization" || !is_applied_by_root(kustomization)) return false;
  return stands_for_root(kustomization, TRY(lookup.get(applications_gvr(), kAdministratorsNamespace, kRoot)));
}

Status steer_root(Lookup& lookup, const Json& object, const Json& spec, api::IgnoredFields& ignored) {
  const bool is_source = spec.is_null();
  const api::Gvr gvr = is_source ? sources_gvr() : applications_gvr();
  const std::string source_name = TRY(root_source_name(lookup)), name = is_source ? source_name : kRoot;
  const Json source = TRY(lookup.get(sources_gvr(), kAdministratorsNamespace, source_name));
  const bool is_supplied = !json::find(source, {"spec", "supplied"}).is_null();
  const Json root = TRY(lookup.get(gvr, kAdministratorsNamespace, name));
  if (root.is_null()) return Error(Reason::kNotFound, "it stands for --gitops, which is not set");
  if (is_source && !is_supplied) note_what_flags_override(object, root, ignored);

  Json wanted = new_generated(is_source ? "Source" : "Application", kAdministratorsNamespace, name, Json::object());
  if (json::boolean(object, {"spec", "suspend"})) {
    // Neither a later commit nor a rollback could resume the site.
    if (is_supplied) ignored.add("spec.suspend", "the hub decides when a site is updated");
    else wanted["spec"]["suspend"] = true;
  }
  if (json::boolean(object, {"spec", "recurseSubmodules"}) && json::find(root, "spec").contains("git"))
    wanted["spec"]["git"]["submodules"] = true;
  for (const char* field : {"flux", "waitFor", "healthCheckExprs", "rollback", "prune", "timeout", "ignore"})
    if (spec.contains(field)) wanted["spec"][field] = spec[field];
  if (!is_source) wanted["spec"]["flux"]["cluster"] = true;
  // The changed spec renders the root again, with the FluxInstance that was skipped.
  if (!is_source && !TRY(lookup.get(api::kCustomResourceDefinitions, "", kFluxInstanceCrd)).is_null())
    wanted["spec"]["flux"]["hasOperator"] = true;
  if (!is_source && annotation_in(object, kFromRepository) == "true")
    TRY(add_live_settings(lookup, object, wanted["spec"]["flux"]));
  // --gitops-age-key-file wins, and a Secret that is missing must not keep the root from following the repository.
  const Json& keys = json::find(spec, "decryption");
  if (json::str(root, {"spec", "decryption", "secretName"}) != "gitops-age" &&
      !TRY(lookup.get(api::kSecrets, json::str(keys, "namespace"), json::str(keys, "secretName"))).is_null())
    wanted["spec"]["decryption"] = keys;
  // It would wait for its own Kustomization, which waits for it.
  if (!is_source && !spec.contains("waitFor")) {
    wanted["spec"]["waitFor"] = Json::array();
    ignored.add("spec.wait", "the cluster's own Kustomization waits only for healthChecks");
  }
  api::Request apply;  // a field that is left out goes, unless somebody else has set it too
  apply.verb = api::Verb::kPatch;
  apply.patch_type = api::PatchType::kApply;
  apply.gvr = gvr;
  apply.ns = kAdministratorsNamespace;
  apply.name = name;
  apply.options.field_manager = "skerry-flux";
  apply.options.force = true;
  apply.body = wanted;
  TRY(lookup.context.client.send(std::move(apply)));

  TRY(forward_request(lookup, wanted, annotation_in(object, kRequestedAt)));
  if (wanted["metadata"].contains("annotations"))
    TRY(lookup.context.client.patch(gvr, kAdministratorsNamespace, name, api::PatchType::kMerge,
                                    {{"metadata", {{"annotations", wanted["metadata"]["annotations"]}}}}));
  return {};
}

bool installs_controller(const Json& object) {
  const ObjectId id = ObjectId::of(object);
  const bool is_crd = id.is_crd() && id.name.ends_with(".fluxcd.io");
  if (!is_crd && !id.is("apps", "Deployment") && !id.is("", "Service")) return false;
  const Json& labels = json::find(object, {"metadata", "labels"});
  const std::string component = json::str(labels, "app.kubernetes.io/component");
  return json::str(labels, "app.kubernetes.io/part-of") == "flux" &&
         (component.ends_with("-controller") || component == "source-watcher");
}

Status drop_controllers(const Json& application, render::Rendered& rendered, client::Client& client) {
  // Who installs Flux's chart wants Flux, and so does who installs its manifests with nothing to translate.
  const auto is_of_flux = [](const Json& object) {
    const ObjectId id = ObjectId::of(object);
    return is_flux_object(id, id.kind);
  };
  if (json::find(application, {"spec", "flux"}).is_null() && std::ranges::none_of(rendered.objects, is_of_flux))
    return {};
  for (size_t i = rendered.objects.size(); i-- > 0;) {
    const Json& object = rendered.objects[i];
    std::string why;
    if (render::is_flux_instance(object))
      why = TRY(why_instance_is_skipped(application, rendered, ObjectId::of(object), client));
    if (!why.empty()) rendered.notes.push_back(ObjectId::of(object).text() + " is skipped: " + why);
    else if (rendered.format == render::Format::kHelm || !installs_controller(object)) continue;
    rendered.objects.erase(rendered.objects.begin() + static_cast<ptrdiff_t>(i));
    rendered.origins.erase(rendered.origins.begin() + static_cast<ptrdiff_t>(i));
  }
  return {};
}

Status add_bootstrap_objects(const Json& application, render::Rendered& rendered, client::Client& client) {
  if (ObjectId::of(application).name != kRoot) return {};
  std::string kind;
  bool has_source = false, has_kustomization = false;
  for (Json& object : rendered.objects) {
    const ObjectId id = ObjectId::of(object);
    if (stands_for_root(object, application))
      if (Json& annotations = object["metadata"]["annotations"]; annotations.is_null() || annotations.is_object())
        annotations[kFromRepository] = "true";
    if (kind.empty()) kind = render::flux_root_source_kind(object);
    has_source |= render::is_flux_root_source(object);
    has_kustomization |=
        is_flux_object(id, "Kustomization") && (has_bootstrap_name(id) || stands_for_root(object, application));
  }
  if (kind.empty()) return {};
  const auto add = [&](const std::string& of_kind, Json spec) {
    rendered.objects.push_back({{"apiVersion", find_kind(of_kind)->gvr().api_version()},
                                {"kind", of_kind},
                                {"metadata", {{"namespace", kHome}, {"name", kHome}}},
                                {"spec", std::move(spec)}});
    rendered.origins.emplace_back("--gitops");
  };
  const Json& spec = json::find(application, "spec");
  if (!has_source) {
    const Json source = TRY(client.get(sources_gvr(), kAdministratorsNamespace, json::str(spec, "source")))->json();
    add(kind,
        {{"url", json::str(source, {"status", "url"})}, {"interval", json::str(source, {"spec", "interval"}, "1m")}});
  }
  // With it the root is rendered as Flux would, which must not lose objects that only Skerry reads.
  if (!has_kustomization && !spec.contains("variables") && !render::needs_own_format(rendered))
    add("Kustomization", {{"interval", "10m"},
                          {"path", json::str(spec, "path")},
                          {"prune", json::boolean(spec, "prune")},
                          {"deletionPolicy", "Orphan"},  // it is pruned if the real controllers come
                          {"sourceRef", {{"kind", kind}, {"name", kHome}}}});
  return {};
}

}  // namespace skerry::gitops::flux
