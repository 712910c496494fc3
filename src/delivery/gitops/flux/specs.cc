#include "delivery/gitops/flux/specs.h"

#include <algorithm>

#include "delivery/gitops/applications/health_expressions.h"
#include "delivery/render/flux_options.h"
#include "kube/api/selector.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::gitops::flux {
namespace {

using api::FieldPlace;
using render::copy_list;
using render::copy_text;

Status refuse_field(const FieldPlace& spec, const char* field, const char* consequence) {
  if (!spec[field]) return {};
  return Error(Reason::kInvalid, std::string("spec.") + field + ": Skerry does not support it, so " + consequence);
}

Json common_source_spec(const FieldPlace& spec) {
  Json out = Json::object();
  for (const char* field : {"interval", "timeout"}) copy_text(out, field, spec[field]);
  for (const char* field : {"secretRef", "certSecretRef"})
    if (spec[field]) out[field]["name"] = spec[field]["name"].text();
  if (spec["suspend"].boolean()) out["suspend"] = true;
  if (spec["provider"].text("generic") != "generic")
    spec["provider"].ignore("Skerry authenticates only with secretRef");
  return out;
}

Json git_origin(const FieldPlace& spec) {
  spec.only(
      "url ref secretRef interval timeout suspend provider ignore include verify gitImplementation recurseSubmodules");
  spec["ref"].only("branch tag semver name commit");
  Json git = Json::object();
  for (const char* field : {"branch", "tag", "semver", "commit"}) copy_text(git, field, spec["ref"][field]);
  copy_text(git, "ref", spec["ref"]["name"]);
  if (git.empty()) git["branch"] = "master";
  if (spec["recurseSubmodules"].boolean()) git["submodules"] = true;
  if (const FieldPlace verify = spec["verify"]) {
    const std::string mode = verify["mode"].one_of("HEAD head Tag TagAndHEAD", "HEAD");
    git["verify"]["mode"] = mode == "Tag" ? "Tag" : mode == "TagAndHEAD" ? "TagAndCommit" : "Commit";
    git["verify"]["secretRef"]["name"] = verify["secretRef"]["name"].text();
  }
  return git;
}

Json oci_origin(const FieldPlace& spec) {
  spec.only("url ref secretRef certSecretRef interval timeout suspend provider ignore layerSelector insecure verify");
  spec["ref"].only("digest semver tag");
  spec["layerSelector"].only("mediaType operation");
  Json oci = Json::object();
  for (const char* field : {"digest", "semver", "tag"}) copy_text(oci, field, spec["ref"][field]);
  copy_text(oci, "mediaType", spec["layerSelector"]["mediaType"]);
  if (spec["insecure"].boolean()) oci["plainHTTP"] = true;
  return oci;
}

// What Kustomizations and HelmReleases have in common.
Result<Json> common_application_spec(const Json& object, const FieldPlace& spec) {
  TRY(refuse_field(spec, "kubeConfig", "nothing is applied"));
  if (spec["serviceAccountName"] && !spec["serviceAccountName"].value().is_string())
    return Error(Reason::kInvalid, "spec.serviceAccountName is not a string");
  const ObjectId id = ObjectId::of(object);
  Json out;
  copy_text(out, "serviceAccountName", spec["serviceAccountName"]);
  copy_text(out, "timeout", spec["timeout"]);
  out["targetNamespace"] = id.ns;
  copy_text(out, "targetNamespace", spec["targetNamespace"]);
  if (spec["suspend"].boolean()) out["suspend"] = true;
  if (const FieldPlace checks = spec["healthCheckExprs"]) {
    TRY(check_health_expressions(checks.value()));
    out["healthCheckExprs"] = copy_list(checks, "apiVersion kind current inProgress failed");
  }
  out["deletionPolicy"] = keeps_objects(object) ? "Orphan" : "Delete";
  const std::string limit = json::str(object, {"metadata", "annotations", "skerry.io/prune-limit"}, "100%");
  out["pruneLimit"] = parse_int(limit) ? Json(parse_int(limit).value_or(0)) : Json(limit);
  return out;
}

// Flux's rules select by regular expressions. A dot alone is taken as part of a name.
Result<Json> ignore_rules(const FieldPlace& rules) {
  const auto is_pattern = [](const std::string& name) {
    return name.find_first_of("*+?|([{^$\\") != std::string::npos;
  };
  Json out = Json::array();
  for (const FieldPlace& rule : rules.items()) {
    rule.only("paths target");
    rule["target"].only("group version kind name namespace labelSelector annotationSelector");
    std::vector<std::string> paths = json::strings(rule["paths"].value());
    std::ranges::replace(paths, std::string(), std::string("/*"));
    Json& entry = out.emplace_back(Json{{"paths", paths}});
    bool is_wider = false;
    for (const char* field : {"kind", "name", "group", "namespace"}) {
      const std::string text = rule["target"][field].text();
      if (!is_pattern(text)) copy_text(entry, field, rule["target"][field]);
      else if (Regex::compile(text)) entry["patterns"][field] = text;
      else {
        rule["target"][field].ignore("it is not a regular expression");
        if (std::string_view(field) == "kind" || std::string_view(field) == "name") entry[field] = text;
        else is_wider = true;
      }
    }

    for (const char* field : {"labelSelector", "annotationSelector"}) {
      const std::string selector = rule["target"][field].text();
      // Helm adds these keys when it applies an object, so a manifest may lack them.
      const bool is_usable = api::LabelSelector::parse(selector) &&
                             selector.find("meta.helm.sh/") == std::string::npos &&
                             selector.find("app.kubernetes.io/managed-by") == std::string::npos;
      if (is_usable) copy_text(entry, field, rule["target"][field]);
      else rule["target"][field].ignore("it is invalid, or has a key that Helm adds");
      is_wider |= !is_usable;
    }
    if (is_wider && std::ranges::count(json::strings(rule["paths"].value()), "") > 0)
      return Error(Reason::kInvalid,
                   "an ignore rule for whole objects must select them by their names or by their own labels");

    if (entry.contains("kind")) entry.erase("group");  // A wrong one is tolerated.
  }
  return out;
}

// Helm's limit is 53 characters.
std::string default_release_name(const std::string& target_namespace, const std::string& name) {
  const std::string full = target_namespace.empty() ? name : target_namespace + "-" + name;
  return full.size() <= 53 ? full : full.substr(0, 40) + "-" + tree::digest_of(full).substr(0, 12);
}

void add_release_values(Json& out, const FieldPlace& spec, const std::string& ns) {
  if (spec["values"].value().is_object()) out["helm"]["values"] = spec["values"].value();
  else spec["values"].ignore("it is not an object");
  for (const FieldPlace& from : spec["valuesFrom"].items()) {
    from.only("kind name valuesKey targetPath optional literal");
    Json reference = {{"kind", from["kind"].text()}, {"name", from["name"].text()}, {"namespace", ns}};
    reference["key"] = from["valuesKey"].text("values.yaml");
    if (from["optional"].boolean()) reference["optional"] = true;
    copy_text(reference, "targetPath", from["targetPath"]);
    const bool at_path = reference.contains("targetPath");
    if (at_path && from["literal"].boolean()) reference["literal"] = true;
    (at_path ? out["flux"]["valuesAt"] : out["helm"]["valuesFrom"]).push_back(std::move(reference));
  }
}

void add_release_actions(Json& out, const FieldPlace& spec) {
  const FieldPlace install = spec["install"], upgrade = spec["upgrade"];
  const std::string both =
      "timeout strategy remediation disableWait disableWaitForJobs disableHooks disableOpenAPIValidation "
      "disableSchemaValidation crds ";
  install.only(both + "createNamespace replace skipCRDs");
  upgrade.only(both + "cleanupOnFail force");
  spec["rollback"].only("cleanupOnFail disableHooks disableWaitForJobs");
  spec["uninstall"].only("keepHistory deletionPropagation disableHooks");
  if (spec["test"]["enable"].boolean()) spec["test"].ignore("Skerry does not run a chart's tests");
  const auto for_install = timeout_of((install["timeout"] ? install : spec).value());
  if (for_install > timeout_of(out)) copy_text(out, "timeout", install["timeout"]);
  copy_text(out, "timeout", upgrade["timeout"]);
  if (for_install != timeout_of(out) && (install["timeout"] || for_install > timeout_of(out)))
    out["installTimeout"] = std::to_string(std::clamp<int64_t>(for_install / std::chrono::seconds(1), 0, 99999)) + "s";
  if (install["createNamespace"].boolean()) out["createNamespace"] = true;
  if (install["disableWait"].boolean() || upgrade["disableWait"].boolean()) out["waitFor"] = Json::array();
  if (install["skipCRDs"].boolean() || install["crds"].text() == "Skip") out["flux"]["skipCRDs"] = true;
  else if (upgrade["crds"].text() == "Skip") upgrade["crds"].ignore("Skerry keeps the chart's CRDs current");
  if (install["disableSchemaValidation"].boolean() || upgrade["disableSchemaValidation"].boolean())
    out["flux"]["skipSchemaValidation"] = true;
  // Unlike a Kustomization's, Helm's `force` overwrites an object and never deletes it.
  if (upgrade["force"].boolean()) upgrade["force"].ignore("Skerry always uses server-side apply");
  if (install["disableHooks"].boolean() && upgrade["disableHooks"].boolean()) out["flux"]["skipHooks"] = true;

  const FieldPlace remediation = upgrade["remediation"];
  if (remediation["strategy"].text() == "uninstall") remediation["strategy"].ignore("Skerry rolls back instead");
  out["rollback"] =
      upgrade["strategy"]["name"].text() != "RetryOnFailure" &&
      (json::integer(remediation.value(), "retries") != 0 || remediation["remediateLastFailure"].boolean());
  for (const auto& [action, limit] : {std::pair(install, "installLimit"), std::pair(upgrade, "limit")}) {
    const bool forever = action["strategy"]["name"].text() == "RetryOnFailure";
    out["retry"][limit] = forever ? -1 : json::integer(action["remediation"].value(), "retries");
  }
  out["retry"]["backoff"]["maxDuration"] = "15m";
}

}  // namespace

Result<Json> cosign_verification(const FieldPlace& verify) {
  verify.only("provider secretRef");
  if (verify["provider"] && verify["provider"].text() != "cosign")
    return Error(Reason::kInvalid, "spec.verify.provider: Skerry supports only cosign, so nothing is fetched");
  const std::string secret = verify["secretRef"]["name"].text();
  if (secret.empty())
    return Error(Reason::kInvalid,
                 "spec.verify: Skerry does not support keyless verification, so nothing is fetched. Set secretRef to a "
                 "Secret with cosign public keys");
  return json::object_of("secretRef", json::object_of("name", secret));
}

Result<Json> repository_spec(const Json& object, api::IgnoredFields& ignored) {
  const FieldPlace spec(ignored, json::find(object, "spec"), "spec");
  const bool git = json::str(object, "kind") == "GitRepository";
  Json out = common_source_spec(spec);
  Json& origin = out[git ? "git" : "oci"] = git ? git_origin(spec) : oci_origin(spec);
  origin["url"] = spec["url"].text();
  if (!git && spec["verify"]) origin["verify"] = TRY(cosign_verification(spec["verify"]));
  return out;
}

Json helm_repository_spec(const Json& object, api::IgnoredFields& ignored) {
  const FieldPlace spec(ignored, json::find(object, "spec"), "spec");
  spec.only("url type secretRef certSecretRef interval timeout suspend provider passCredentials insecure");
  Json out = common_source_spec(spec);
  out["chart"]["url"] = spec["url"].text();
  if (spec["insecure"].boolean()) out["chart"]["plainHTTP"] = true;
  if (spec["passCredentials"].boolean()) out["chart"]["passCredentials"] = true;
  return out;
}

Result<Json> kustomization_spec(const Json& object, api::IgnoredFields& ignored) {
  const FieldPlace spec(ignored, json::find(object, "spec"), "spec");
  spec.only(
      "sourceRef path interval retryInterval timeout prune deletionPolicy suspend force wait healthChecks dependsOn "
      "serviceAccountName targetNamespace namePrefix nameSuffix commonMetadata components ignoreMissingComponents "
      "patches patchesStrategicMerge patchesJson6902 images postBuild decryption ignore validation healthCheckExprs");
  const std::string ns = ObjectId::of(object).ns;
  Json out = TRY(common_application_spec(object, spec));
  out["flux"].update(TRY(render::flux_kustomization_options(object, spec)));
  out["format"] = "Kustomize";
  copy_text(out, "path", spec["path"]);
  out["prune"] = spec["prune"].boolean();
  out["rollback"] = false;
  if (spec["ignore"]) out["ignore"] = TRY(ignore_rules(spec["ignore"]));
  if (!spec["wait"].boolean()) {
    out["waitFor"] = copy_list(spec["healthChecks"], "apiVersion kind namespace name");
    for (Json& check : out["waitFor"])
      if (!check.contains("apiVersion")) check["apiVersion"] = "apps/v1";
  }
  if (const FieldPlace decryption = spec["decryption"]) {
    decryption.only("provider secretRef");
    if (decryption["secretRef"])
      out["decryption"] = {{"secretName", decryption["secretRef"]["name"].text()}, {"namespace", ns}};
  }
  return out;
}

Result<Json> helm_release_spec(const Json& object, api::IgnoredFields& ignored) {
  const FieldPlace spec(ignored, json::find(object, "spec"), "spec");
  spec.only(
      "chart chartRef interval timeout suspend dependsOn serviceAccountName releaseName targetNamespace "
      "storageNamespace maxHistory persistentClient commonMetadata values valuesFrom postRenderers driftDetection "
      "install upgrade test rollback uninstall healthCheckExprs");
  const ObjectId id = ObjectId::of(object);
  Json out = TRY(common_application_spec(object, spec));
  out["flux"].update(render::flux_metadata_options(object, spec));
  out["format"] = "Helm";
  out["helm"]["releaseName"] = default_release_name(spec["targetNamespace"].text(), id.name);
  copy_text(out["helm"], "releaseName", spec["releaseName"]);
  add_release_values(out, spec, id.ns);
  add_release_actions(out, spec);
  const FieldPlace drift = spec["driftDetection"];
  drift.only("mode ignore");
  out["drift"] = drift["mode"].one_of("enabled warn disabled", "disabled") == "enabled" ? "Repair" : "Report";
  if (drift["ignore"]) out["ignore"] = TRY(ignore_rules(drift["ignore"]));
  for (const FieldPlace& renderer : spec["postRenderers"].items()) {
    renderer.only("kustomize");
    renderer["kustomize"].only("patches patchesStrategicMerge patchesJson6902 images");
    out["flux"]["postRenderers"].push_back(render::kustomize_additions(renderer["kustomize"]));
  }
  return out;
}

bool keeps_objects(const Json& object) {
  const Json& spec = json::find(object, "spec");
  if (json::boolean(spec, "suspend")) return true;
  if (json::str(object, "kind") != "Kustomization") return false;
  const std::string policy = json::str(spec, "deletionPolicy", "MirrorPrune");
  if (policy == "MirrorPrune") return !json::boolean(spec, "prune");
  return policy != "Delete" && policy != "WaitForTermination";
}

}  // namespace skerry::gitops::flux
