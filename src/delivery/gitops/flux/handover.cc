#include "delivery/gitops/flux/handover.h"

#include <algorithm>
#include <thread>

#include "delivery/gitops/applications/flux_adoption.h"
#include "delivery/gitops/applications/inputs.h"
#include "delivery/gitops/charts/helm_history.h"
#include "delivery/gitops/flux/bootstrap.h"
#include "delivery/gitops/flux/kinds.h"
#include "delivery/gitops/flux/specs.h"
#include "delivery/gitops/translate/foreign_crds.h"
#include "delivery/gitops/translate/generated.h"
#include "kube/api/pod.h"
#include "kube/api/translated_kind.h"
#include "lib/base/strings.h"

namespace skerry::gitops::flux {
namespace {

constexpr milliseconds kControllerPoll{200};

// In the version that the CRD stores, because an older Flux does not serve the newest. Empty without the CRD.
struct StoredObjects {
  api::Gvr gvr{};
  std::vector<Json> objects{};
  bool has_real_crd = false;
};

Result<StoredObjects> stored_objects(client::Client& client, const std::string& group, const std::string& plural) {
  const auto crd = client.get(api::kCustomResourceDefinitions, "", plural + "." + group);
  if (!crd) return crd.error().is(Reason::kNotFound) ? Result<StoredObjects>(StoredObjects()) : crd.error();
  StoredObjects out{.has_real_crd = !api::is_translated_definition((*crd)->meta())};
  const Json definition = (*crd)->json();
  for (const Json& version : json::list_of(json::find(definition, "spec"), "versions"))
    if (json::boolean(version, "storage")) out.gvr = {group, json::str(version, "name"), plural};
  const api::List all = TRY(client.list(out.gvr));
  for (const api::ObjectPtr& object : all.items) out.objects.push_back(object->json());
  return out;
}

Result<std::vector<Json>> controller_deployments(client::Client& client) {
  api::Options options;
  options.label_selector = "app.kubernetes.io/part-of=flux";
  const api::List all = TRY(client.list(api::kDeployments, "", options));
  std::vector<Json> found;
  for (const api::ObjectPtr& one : all.items)
    if (Json deployment = one->json(); installs_controller(deployment)) found.push_back(std::move(deployment));
  return found;
}

// Empty if there is none.
std::string obstacle_in_controller(const Json& deployment) {
  if (json::find(deployment, {"metadata", "labels"}).contains("helm.toolkit.fluxcd.io/name") ||
      !annotation_in(deployment, kApplicationMark).empty())
    return "a HelmRelease or an Application installs it, and would start it again";
  for (const Json& container : json::list_of(json::find(deployment, {"spec", "template", "spec"}), "containers"))
    for (const std::string& argument : json::strings(json::find(container, "args"))) {
      if (argument == "--watch-all-namespaces=false") return "Skerry would not enforce " + argument;
      for (const char* flag : {"--default-service-account", "--no-cross-namespace-refs", "--watch-label-selector"})
        if (argument.starts_with(flag) && !argument.ends_with("=false"))
          return std::string("Skerry would not enforce ") + flag;
    }
  return "";
}

// Fails where the translation would.
Status check_translation_of_spec(const Json& object, api::IgnoredFields& ignored) {
  const std::string kind = json::str(object, "kind");
  if (kind == "GitRepository" || kind == "OCIRepository") TRY(repository_spec(object, ignored));
  if (kind == "Kustomization") TRY(kustomization_spec(object, ignored));
  if (kind == "HelmRelease") {
    TRY(helm_release_spec(object, ignored));
    const api::FieldPlace verify(ignored, json::find(object, {"spec", "chart", "spec", "verify"}), "verify");
    if (verify) TRY(cosign_verification(verify));
  }
  return {};
}

Result<bool> has_age_key(client::Client& client, const Json& kustomization) {
  const std::string name = json::str(kustomization, {"spec", "decryption", "secretRef", "name"});
  if (name.empty()) return false;
  const auto secret = client.get(api::kSecrets, ObjectId::of(kustomization).ns, name);
  if (!secret) return secret.error().is(Reason::kNotFound) ? Result<bool>(false) : secret.error();
  const Json stored = (*secret)->json();
  for (const auto& item : json::object_or_empty(json::find(stored, "data")).items())
    if (base64_decode(json::str(stored, {"data", item.key()})).value_or("").find("AGE-SECRET-KEY-") !=
        std::string::npos)
      return true;
  return false;
}

struct ExpectedUpgrade {
  std::string cause{};  // Empty if none is expected.
  bool is_due_in_flux = false;
};

// It does not fetch the chart, so it does not see a new version that Flux has yet to notice.
Result<ExpectedUpgrade> expected_upgrade(client::Client& client, const Json& release) {
  const ObjectId id = ObjectId::of(release);
  if (!has_observed_spec(release)) return ExpectedUpgrade{"Flux has not reconciled its newest spec", true};
  api::IgnoredFields ignored;
  const Result<Json> spec = helm_release_spec(release, ignored);
  if (!spec) return ExpectedUpgrade();  // The translation fails, so nothing is applied.
  const auto read = [&](const ObjectId& holder) {
    return value_if_there(
        client.get(holder.kind == "Secret" ? api::kSecrets : api::kConfigMaps, holder.ns, holder.name));
  };
  const Result<Inputs> inputs = Inputs::gather(read, new_generated("Application", id.ns, id.name, *spec));
  if (!inputs) return ExpectedUpgrade{"its values cannot be read (" + inputs.error().message + ")", true};
  const auto history = HelmHistory::read(client, json::str(release, {"spec", "storageNamespace"}, id.ns),
                                         inputs->recipe.release_name, json::str(release, {"metadata", "uid"}));
  if (!history && !history.error().is(Reason::kInvalid)) return history.error();
  const Json record = history ? history->last_record_of_helm().value_or(Json()) : Json();
  const std::string version = json::str(record, {"chart", "metadata", "version"});
  if (json::str(record, {"info", "status"}) != "deployed" ||
      json::str(release, {"status", "lastAttemptedRevision"}, version) != version)
    return ExpectedUpgrade{"Helm has no record of a successful release of its chart", true};
  const bool is_due_in_flux = !api::condition_is_true(release, "Ready");
  if (json::object_or_empty(json::find(record, "config")) != json::object_or_empty(inputs->recipe.values))
    return ExpectedUpgrade{"its values differ from those of Helm's last revision", is_due_in_flux};
  if (json::str(release, {"spec", "chartRef", "kind"}) == "ExternalArtifact" && version.find('+') != std::string::npos)
    return ExpectedUpgrade{"Skerry cannot compute the digest of its ExternalArtifact", is_due_in_flux};
  return ExpectedUpgrade();
}

// What may change the objects of a Kustomization or HelmRelease at the handover.
Result<std::vector<std::string>> warnings_about_object(client::Client& client, const Json& object) {
  api::IgnoredFields ignored;
  std::vector<std::string> warnings;
  if (check_translation_of_spec(object, ignored)) warnings = ignored.list();
  for (const Json& image : json::list_of(json::find(object, "spec"), "images"))
    if (!image.contains("newName") || (!image.contains("newTag") && !image.contains("digest")))
      warnings.push_back("spec.images replaces any entry for " + json::str(image, "name") +
                         " in kustomization.yaml, while versions of Flux after 2.8 merge the two");
  if (json::str(object, "kind") != "HelmRelease") return warnings;
  const ExpectedUpgrade upgrade = TRY(expected_upgrade(client, object));
  if (!upgrade.cause.empty()) warnings.push_back("Skerry may upgrade it, because " + upgrade.cause);
  return warnings;
}

Result<std::string> obstacle_in_object(client::Client& client, const Json& object) {
  const std::string kind = json::str(object, "kind");
  const bool is_source =
      kind == "GitRepository" || kind == "OCIRepository" || kind == "HelmRepository" || kind == "HelmChart";
  if (is_being_deleted(object)) return std::string("Flux has not finished deleting it");
  if (json::boolean(object, {"spec", "suspend"}))
    return std::string(is_source ? "Skerry cannot fetch a suspended source; resume it, and suspend its Kustomizations "
                                   "and HelmReleases instead"
                                 : "");
  if (kind == "Bucket" || kind == "ImageUpdateAutomation")
    return std::string("Skerry does not support it; suspend it first");
  if (!json::find(object, {"spec", "kubeConfig"}).is_null())
    return std::string("Skerry does not support kubeConfig; suspend it first");
  api::IgnoredFields ignored;
  if (const Status valid = check_translation_of_spec(object, ignored); !valid) return valid.error().message;
  if (const std::string provider = json::str(object, {"spec", "provider"}, "generic");
      is_source && provider != "generic")
    return "Skerry does not support the provider " + provider + "; use the provider generic with a secretRef";
  if (!json::find(object, {"spec", "decryption"}).is_null() && !TRY(has_age_key(client, object)))
    return std::string("Skerry decrypts only with age, and spec.decryption names no Secret with an age key");
  if (kind != "HelmRelease") return std::string();
  const ExpectedUpgrade upgrade = TRY(expected_upgrade(client, object));
  if (upgrade.cause.empty() || upgrade.is_due_in_flux) return std::string();
  return "Skerry may upgrade it, because " + upgrade.cause + "; suspend it, and resume it when its pods can restart";
}

Status check_for_obstacles(client::Client& client) {
  std::vector<std::string> obstacles;
  const auto note = [&](const Json& object, const std::string& why) {
    if (!why.empty()) obstacles.push_back(ObjectId::of(object).text() + ": " + why);
  };
  const std::vector<Json> controllers = TRY(controller_deployments(client));
  for (const Json& deployment : controllers) note(deployment, obstacle_in_controller(deployment));
  const StoredObjects instances = TRY(stored_objects(client, "fluxcd.controlplane.io", "fluxinstances"));
  for (const Json& instance : instances.objects) note(instance, "the Flux Operator would start the controllers again");
  bool has_crds = false;
  for (const ForeignKind& kind : kinds()) {
    const StoredObjects stored = TRY(stored_objects(client, kind.group, kind.plural));
    has_crds |= stored.has_real_crd;
    if (stored.has_real_crd)
      for (const Json& object : stored.objects) note(object, TRY(obstacle_in_object(client, object)));
  }
  if (!obstacles.empty()) return Error(Reason::kConflict, "cannot take over from Flux. " + join(obstacles, ". "));
  // Controllers with other labels would keep running.
  if (has_crds && controllers.empty())
    return Error(Reason::kNotFound, "Flux's CRDs exist, but no Deployment has the labels that `flux install` sets");
  return controllers.empty() ? Error(Reason::kNotFound, "Flux is not installed") : Status();
}

Status report_warnings(client::Client& client, const std::function<void(const std::string&)>& report) {
  for (const char* name : {"Kustomization", "HelmRelease"}) {
    const StoredObjects stored = TRY(stored_objects(client, find_kind(name)->group, find_kind(name)->plural));
    if (!stored.has_real_crd) continue;
    for (const Json& object : stored.objects) {
      const std::vector<std::string> warnings = TRY(warnings_about_object(client, object));
      for (const std::string& warning : warnings) report("Warning: " + ObjectId::of(object).text() + ": " + warning);
    }
  }
  return {};
}

// Whether all have stopped. Until it exits, kustomize-controller may scale them up again.
Result<bool> scale_controllers_down(client::Client& client) {
  std::vector<Json> controllers = TRY(controller_deployments(client));
  bool stopped = true;
  for (const Json& deployment : controllers) {
    std::vector<std::string> terms;
    for (const auto& item : json::object_or_empty(json::find(deployment, {"spec", "selector", "matchLabels"})).items())
      terms.push_back(item.key() + "=" + item.value().get<std::string>());
    api::Options options;
    options.label_selector = join(terms, ",");
    options.field_selector = "status.phase!=Succeeded,status.phase!=Failed";
    stopped &= TRY(client.list(api::kPods, ObjectId::of(deployment).ns, options)).items.empty() &&
               has_observed_spec(deployment);
  }
  controllers = TRY(controller_deployments(client));  // after the pods, to see what they wrote last
  for (const Json& deployment : controllers) {
    if (json::integer(deployment, {"spec", "replicas"}) == 0) continue;
    const ObjectId id = ObjectId::of(deployment);
    TRY(client.patch(api::kDeployments, id.ns, id.name, api::PatchType::kMerge, {{"spec", {{"replicas", 0}}}}));
    stopped = false;
  }
  return stopped;
}

Status mark_objects(client::Client& client, const ForeignKind& kind) {
  const StoredObjects stored = TRY(stored_objects(client, kind.group, kind.plural));
  if (!stored.has_real_crd) return {};
  for (const Json& object : stored.objects) {
    const ObjectId id = ObjectId::of(object);
    Json patch;
    if (kind.kind == "ExternalArtifact") {  // The translator writes only those that it counts as generated.
      ObjectId generator = ObjectId::from_entry(json::find(object, {"spec", "sourceRef"}));
      if (generator.ns.empty()) generator.ns = id.ns;
      if (!is_flux_object(generator, "ArtifactGenerator")) continue;
      patch["metadata"]["annotations"][kTranslatedFrom] = generator.key();
    } else {
      patch["metadata"]["annotations"][kAdoptedFromFlux] =
          has_observed_spec(object) ? adoption_mark(object) : kPendingAdoptionMark;
    }
    TRY(client.patch(stored.gvr, id.ns, id.name, api::PatchType::kMerge, std::move(patch)));
  }
  return {};
}

// Whether the translator has made its Application, or has the object in hand and reports a failure.
bool is_translated(client::Client& client, const Json& object) {
  if (is_being_deleted(object)) return true;
  if (std::ranges::count(json::strings(json::find(object, {"metadata", "finalizers"})), kTranslatorLabel) == 0)
    return false;
  const ObjectId id = ObjectId::of(object);
  return json::str(api::find_condition(object, "Ready"), "status") == "False" ||
         client.get(applications_gvr(), generated_namespace(object), generated_name(id)).has_value() ||
         (id.ns == kHome && client.get(applications_gvr(), kAdministratorsNamespace, kRoot).has_value());
}

Result<bool> are_all_translated(client::Client& client) {
  for (const char* name : {"Kustomization", "HelmRelease"}) {
    const ForeignKind& kind = *find_kind(name);
    const Result<StoredObjects> stored = stored_objects(client, kind.group, kind.plural);
    // The version of a replaced CRD may not be served yet.
    if (!stored) return stored.error().is(Reason::kNotFound) ? Result<bool>(false) : stored.error();
    for (const Json& object : stored->objects)
      if (!is_translated(client, object)) return false;
  }
  return true;
}

}  // namespace

bool is_adopted_crd(const api::Object& crd) {
  const auto is_defined = [&](const ForeignKind& kind) {
    return kind.translated && kind.gvr().group_resource() == crd.meta().name;
  };
  return std::ranges::any_of(kinds(), is_defined) && has_replaced_real_crd(crd);
}

Status hand_over(client::Client& client, Clock& clock, MonoTime deadline,
                 const std::function<void(const std::string&)>& progress) {
  TRY(check_for_obstacles(client));
  TRY(report_warnings(client, progress));
  progress("Stopping Flux's controllers");
  while (!TRY(scale_controllers_down(client))) {
    if (clock.mono() >= deadline)
      return Error(Reason::kTimeout, "the pods of Flux's controllers have not exited yet. Run the command again");
    std::this_thread::sleep_for(kControllerPoll);
  }
  progress("Replacing Flux's CRDs");
  for (const ForeignKind& kind : kinds())
    if (kind.makes_applications) TRY(mark_objects(client, kind));
  for (const bool translated : {false, true})
    for (const ForeignKind& kind : kinds())
      if (kind.translated == translated) TRY(replace_real_crd(client, kind));
  progress("Waiting for Skerry to translate Flux's objects");
  while (!TRY(are_all_translated(client))) {
    if (clock.mono() >= deadline)
      return Error(Reason::kTimeout,
                   "Flux's controllers are stopped, but the server has not translated all their objects yet. "
                   "Check its log and its --disable setting, and run the command again");
    std::this_thread::sleep_for(kControllerPoll);
  }
  return {};
}

}  // namespace skerry::gitops::flux
