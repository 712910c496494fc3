#include "delivery/gitops/flux/flux.h"

#include "delivery/gitops/applications/flux_adoption.h"
#include "delivery/gitops/applications/health_expressions.h"
#include "delivery/gitops/flux/artifacts.h"
#include "delivery/gitops/flux/bootstrap.h"
#include "delivery/gitops/flux/kinds.h"
#include "delivery/gitops/flux/specs.h"
#include "delivery/gitops/flux/status.h"
#include "delivery/gitops/notifications/status.h"
#include "delivery/gitops/translate/generated.h"
#include "kube/api/pod.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"

namespace skerry::gitops::flux {
namespace {

// The translation of one object.
class ObjectTranslator {
 public:
  ObjectTranslator(const Json& object, Lookup& lookup)
      : object_(object),
        id_(ObjectId::of(object)),
        lookup_(lookup),
        spec_(ignored_, json::find(object, "spec"), "spec"),
        artifacts_(lookup, object, ignored_) {}

  Result<Translation> run() {
    if (notifications::is_notification_kind(id_.kind)) notifications::note_ignored_fields(object_, ignored_);
    else if (!find_kind(id_.kind)->translated) ignored_.add(id_.kind, "Skerry does not support this kind");
    else if (id_.kind == "Kustomization" || id_.kind == "HelmRelease") TRY(application());
    else if (id_.kind == "HelmRepository") helm_repository_spec(object_, ignored_);
    else if (id_.kind == "ArtifactGenerator") TRY(generator());
    else if (id_.kind.ends_with("Repository")) TRY(repository());
    else out_.objects = TRY(artifacts_.of_source(object_)).sources;
    out_.ignored = ignored_.list();
    return std::move(out_);
  }

 private:
  Status add(Json generated) {
    const std::string request = annotation_in(object_, kRequestedAt);
    const char* prefix = annotation_in(object_, "reconcile.fluxcd.io/forceAt") == request ? kSyncOperation : kSyncRetry;
    TRY(forward_request(lookup_, generated, request, id_.kind == "HelmRelease" ? prefix : ""));
    out_.objects.push_back(std::move(generated));
    return {};
  }

  Status repository() {
    Json spec = TRY(repository_spec(object_, ignored_));
    if (is_root_source(object_)) return steer_root(lookup_, object_, nullptr, ignored_);
    return add(source_for(object_, generated_namespace(object_), generated_name(id_), std::move(spec)));
  }

  Status generator() {
    spec_.only("sources artifacts");
    if (spec_["pathPattern"]) return Error(Reason::kInvalid, "spec.pathPattern: Skerry does not support it");
    for (const api::FieldPlace& artifact : spec_["artifacts"].items()) {
      artifact.only("name copy revision originRevision");
      for (const api::FieldPlace& copy : artifact["copy"].items()) {
        copy.only("from to exclude strategy");
        copy["strategy"].one_of("Overwrite Merge Extract");
        if (copy["from"].text().find('{') != std::string::npos) copy["from"].ignore("Skerry does not expand braces");
      }
      out_.objects.push_back({{"apiVersion", find_kind("ExternalArtifact")->gvr().api_version()},
                              {"kind", "ExternalArtifact"},
                              {"metadata", {{"namespace", id_.ns}, {"name", artifact["name"].text()}}},
                              {"spec", {{"sourceRef", id_.entry()}}}});
    }
    return {};
  }

  Result<Artifact> artifact() {
    if (id_.kind == "Kustomization") return artifacts_.of_reference(object_, spec_["sourceRef"].value());
    if (!spec_["chart"] == !spec_["chartRef"]) return Error(Reason::kInvalid, "it needs either chart or chartRef");
    if (spec_["chart"]) return artifacts_.of_chart(object_, spec_["chart"]["spec"]);
    Artifact chart = TRY(artifacts_.of_reference(object_, spec_["chartRef"].value()));
    if (spec_["chartRef"]["kind"].text() == "OCIRepository") chart.parts[0].filter = false;
    return chart;
  }

  // As in Flux, the expression replaces the built-in readiness check.
  Status check_ready_expression(const std::string& expression, const ObjectId& id, const Json& dependency, Json& spec) {
    if (id.ns != id_.ns && client::is_written_by_tenant(object_))
      return Error(Reason::kForbidden, "spec.dependsOn: a tenant's readyExpr cannot read another namespace");
    const std::string why = TRY(unmet_dependency(expression, object_, dependency));
    if (!why.empty()) spec["unmetDependency"] = id.text() + " " + why;
    return {};
  }

  Status add_dependencies(Json& spec) {
    for (const api::FieldPlace& reference : spec_["dependsOn"].items()) {
      reference.only("name namespace readyExpr");
      const ObjectId id{id_.api_version, id_.kind, reference["namespace"].text(id_.ns), reference["name"].text()};
      const Json other = TRY(lookup_.get(find_kind(id.kind)->gvr(), id.ns, id.name));
      if (const std::string expression = reference["readyExpr"].text(); !expression.empty()) {
        TRY(check_ready_expression(expression, id, other, spec));
        continue;
      }
      const bool is_root = TRY(is_root_kustomization(lookup_, other));
      const std::string own = generated_namespace(object_), name = is_root ? kRoot : generated_name(id);
      const std::string ns = is_root ? kAdministratorsNamespace : other.is_null() ? own : generated_namespace(other);
      spec["dependsOn"].push_back(ns == own ? name : api::make_key(ns, name));
    }
    return {};
  }

  // Where Flux's own Secret with age keys is not there, an administrator's Kustomization has --gitops-age-key-file.
  Status choose_keys(Json& spec) {
    if (!spec_["decryption"] || client::is_written_by_tenant(object_) || spec.contains("serviceAccountName")) return {};
    if (TRY(lookup_.get(api::kSecrets, id_.ns, json::str(spec, {"decryption", "secretName"}))).is_null() &&
        !TRY(lookup_.get(api::kSecrets, kAdministratorsNamespace, "gitops-age")).is_null())
      spec["decryption"] = {{"secretName", "gitops-age"}};
    return {};
  }

  Status application() {
    const bool is_release = id_.kind == "HelmRelease";
    Json spec = TRY(is_release ? helm_release_spec(object_, ignored_) : kustomization_spec(object_, ignored_));
    if (TRY(is_root_kustomization(lookup_, object_))) {
      const Artifact files = TRY(artifact());
      spec["flux"]["sources"].push_back({{"filter", true}, {"ignore", files.parts[0].ignore}});
      return steer_root(lookup_, object_, spec, ignored_);
    }
    const Artifact files = TRY(artifact());
    TRY(artifacts_.attach(files, spec, out_.objects));
    TRY(add_dependencies(spec));
    TRY(choose_keys(spec));
    if (!is_release && !annotation_in(object_, kAdoptedFromFlux).empty()) spec["flux"]["keepsNamePrefix"] = true;
    Json made = new_generated("Application", generated_namespace(object_), generated_name(id_), std::move(spec));
    if (is_release)
      made["metadata"]["annotations"]["skerry.io/helm-storage-namespace"] = spec_["storageNamespace"].text(id_.ns);
    for (const std::string key : {kConfirmPrune, kAdoptedFromFlux})
      if (const std::string value = annotation_in(object_, key.c_str()); !value.empty())
        made["metadata"]["annotations"][key] = value;
    return add(std::move(made));
  }

  const Json& object_;
  const ObjectId id_;
  Lookup& lookup_;
  api::IgnoredFields ignored_;
  const api::FieldPlace spec_;
  Artifacts artifacts_;
  Translation out_;
};

// An object that cannot be translated keeps its Source. That must not go on fetching once a signature is asked for.
Status stop_unverified_fetches(const Json& object, Lookup& lookup) {
  const ObjectId id = ObjectId::of(object);
  const Json& spec =
      id.kind == "HelmRelease" ? json::find(object, {"spec", "chart", "spec"}) : json::find(object, "spec");
  if (id.kind == "GitRepository" || json::find(spec, "verify").is_null()) return {};
  for (const std::string& ns : {id.ns, std::string(kAdministratorsNamespace)}) {
    const Json source = TRY(lookup.get(sources_gvr(), ns, generated_name(id)));
    if (annotation_lists(source, kTranslatedFrom, id.key()) && !json::boolean(source, {"spec", "suspend"}))
      TRY(lookup.context.client.patch(sources_gvr(), ns, generated_name(id), api::PatchType::kMerge,
                                      {{"spec", {{"suspend", true}}}}));
  }
  return {};
}

// A new chart version changes only the Source. Until the Application has followed it, its status is of the old chart.
Json current_application(const Translation& made) {
  Json application = made.objects.back();
  if (json::str(api::find_condition(application, "Ready"), "status") != "True") return application;
  for (const Json& source : made.objects) {
    if (json::find(source, {"spec", "chart"}).is_null()) continue;
    if (json::integer(source, {"status", "observedGeneration"}) != json::integer(source, {"metadata", "generation"}) ||
        json::str(source, {"status", "revision"}) != json::str(application, {"status", "revision"}))
      application["status"].erase("observedGeneration");
  }
  return application;
}

bool is_failed_chart_source(const Json& source) {
  return !json::find(source, {"spec", "chart"}).is_null() &&
         json::integer(source, {"status", "observedGeneration"}) == json::integer(source, {"metadata", "generation"}) &&
         json::str(api::find_condition(source, "Ready"), "status") == "False";
}

Json helm_release_status(const Json& object, const Translation& made, Lookup& lookup, WallTime now) {
  const auto failed = std::ranges::find_if(made.objects, is_failed_chart_source);
  if (failed == made.objects.end() || json::boolean(object, {"spec", "suspend"}))
    return application_status(object, current_application(made), now);
  // A Source keeps its files after a failure, and they may be those of another version. A hub delivers a pinned chart.
  auto* sources = dynamic_cast<Sources*>(&lookup.sources);
  const bool has_chart = sources != nullptr && (sources->is_up_to_date(*failed) || sources->has_pin(*failed));
  return failed_chart_status(object, current_application(made),
                             json::str(api::find_condition(*failed, "Ready"), "message"), has_chart, now);
}

class FluxDialect final : public Dialect {
 public:
  FluxDialect() {
    name = "flux";
    home_namespace = kHome;
    kinds = flux::kinds();
    finalizers = {"finalizers.fluxcd.io"};
  }

  Result<Translation> translate(const Json& object, Lookup& lookup) override {
    Result<Translation> translation = ObjectTranslator(object, lookup).run();
    if (!translation) TRY(stop_unverified_fetches(object, lookup));
    return translation;
  }

  Json status(const Json& object, const Result<Translation>& outcome, Lookup& lookup) override {
    const WallTime now = lookup.context.clock.now();
    if (notifications::is_notification_kind(json::str(object, "kind")))
      return notifications::notification_status(object, lookup, now);
    if (!find_kind(json::str(object, "kind"))->translated) return unsupported_status(object, now);
    Result<Json> status = outcome ? status_of_translated(object, *outcome, lookup, now) : outcome.error();
    if (!status) return failed_status(object, status.error(), now);
    if (!outcome->ignored.empty())
      set_foreign_condition(*status, object, "IgnoredFields", "True", "UnsupportedValue", join(outcome->ignored, "; "),
                            now);
    return std::move(*status);
  }

  bool orphans(const Json& object) const override { return keeps_objects(object); }
  std::string namespace_of_applications(const Json& object) const override { return generated_namespace(object); }

  Status adapt(const Json& application, render::Rendered& rendered, client::Client& client) const override {
    TRY(add_bootstrap_objects(application, rendered, client));
    return drop_controllers(application, rendered, client);
  }

 private:
  static Result<Json> status_of_translated(const Json& object, const Translation& made, Lookup& lookup, WallTime now) {
    const std::string kind = json::str(object, "kind");
    if (kind == "ArtifactGenerator")
      return settled_status(object, "its artifacts are put together where they are used", now);
    if (kind == "HelmRepository") {
      Json status = settled_status(object, "its charts are fetched where they are used", now);
      status["artifact"]["revision"] = "on-demand";  // Flux's command line needs one
      return status;
    }
    if (kind == "HelmRelease") return helm_release_status(object, made, lookup, now);
    if (kind == "Kustomization")
      return application_status(object,
                                made.objects.empty()
                                    ? TRY(lookup.get(applications_gvr(), kAdministratorsNamespace, kRoot))
                                    : current_application(made),
                                now);
    api::IgnoredFields reported;
    const Artifact::Part first = TRY(Artifacts(lookup, object, reported).of_source(object)).parts[0];
    return source_status(object, TRY(lookup.get(sources_gvr(), first.ns, first.name)), now);
  }
};

}  // namespace
}  // namespace skerry::gitops::flux

std::unique_ptr<skerry::gitops::Dialect> skerry::gitops::make_flux() { return std::make_unique<flux::FluxDialect>(); }
