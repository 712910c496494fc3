#include "delivery/gitops/expansion/expansion.h"

#include <algorithm>

#include "delivery/gitops/argo/project.h"
#include "delivery/gitops/charts/helm_charts.h"
#include "delivery/gitops/charts/translation.h"
#include "delivery/gitops/expansion/expanded_sources.h"
#include "delivery/gitops/expansion/site_values.h"
#include "delivery/render/application_set.h"
#include "kube/api/application.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"
#include "lib/tree/missing.h"
#include "lib/tree/mount.h"

namespace skerry::gitops {
namespace {

constexpr int kMostExpansionRounds = 32;
constexpr size_t kMostExpandedApplications = 2000;

// What an Application has rendered.
struct ExpandedOutput {
  TrialPtr rendering;
  Json application;

  bool operator==(const ExpandedOutput& other) const { return rendering == other.rendering; }
};
using ExpandedOutputs = std::map<std::string, ExpandedOutput>;  // by "namespace/name"

Json expanded_object(const ObjectId& id, const char* field, Json content) {
  return {{"apiVersion", id.api_version},
          {"kind", id.kind},
          {"metadata", {{"namespace", id.ns}, {"name", id.name}}},
          {field, std::move(content)}};
}

void annotate_expanded(Json& object, const char* key, const std::string& value) {
  Json& annotations = object["metadata"]["annotations"];
  if (!annotations.is_object()) annotations = Json::object();
  annotations[key] = value;
}

// As in the site's API server, an account that is no administrator writes as a tenant.
bool writes_as_tenant(const Json& application, const std::set<std::string>& administrators) {
  const std::string ns = ObjectId::of(application).ns, account = api::account_of_application(ns, application);
  if (!account.empty()) return !administrators.contains(api::make_key(ns, account));
  const Json& project = json::find(application, {"spec", "argoCD", "project"});
  return !project.is_null() && !check_project_destination(project, kAdministratorsNamespace) &&
         !check_project_destination(project, json::str(project, "namespace"));
}

// One round: a cluster with the outputs of the round before is translated and rendered.
class ExpansionRound {
 public:
  ExpansionRound(const client::AddOnContext& hub, const DeliveryKinds& kinds, const FetchForSites& fetch,
                 TrialRenderer& renderer, const std::vector<std::string>& api_versions, std::set<std::string>& cloned)
      : kinds_(kinds),
        renderer_(renderer),
        cluster_(kinds),
        context_{cluster_, nullptr, hub.caches, hub.executor, hub.prompt, hub.clock, hub.random, hub.catalog, ""},
        sources_(cluster_, fetch, out_, cloned),
        api_versions_(api_versions.begin(), api_versions.end()) {}

  void add_root(const ExpansionRoot& root) {
    const std::string source = json::str(root.spec, "source"), key = api::make_key(kAdministratorsNamespace, source);
    cluster_.add(expanded_object({"skerry.io/v1", "Source", kAdministratorsNamespace, source}, "spec",
                                 {{"supplied", {{"by", "the hub"}}}}));
    cluster_.add(
        expanded_object({"skerry.io/v1", "Application", kAdministratorsNamespace, root.name}, "spec", root.spec));
    if (!root.files) return;
    sources_.supply(key, *root.files).value();
    root_sources_.insert(key);
    root_applications_.insert(api::make_key(kAdministratorsNamespace, root.name));
  }

  void add_outputs(const ExpandedOutputs& outputs) {
    for (const auto& [key, output] : outputs) {
      const TrialRendering& rendering = *output.rendering;
      api_versions_.insert(rendering.api_versions.begin(), rendering.api_versions.end());
      out_.facts.insert(rendering.facts.begin(), rendering.facts.end());
      if (!writes_as_tenant(output.application, {}))
        administrators_.insert(rendering.administrators.begin(), rendering.administrators.end());
    }
    // The first to write an object keeps it, so tenants come last.
    for (const bool tenants : {false, true})
      for (const auto& [key, output] : outputs)
        if (writes_as_tenant(output.application, administrators_) == tenants)
          for (const Json& object : output.rendering->objects) add_output(key, output.application, object, tenants);
  }

  void translate(const std::vector<std::string>& chart_configs) {
    for (const bool makes_applications : {false, true})
      for (const auto& dialect : kinds_.dialects())
        for (const ForeignKind& kind : dialect->kinds)
          if (kind.translated && kind.makes_applications == makes_applications)
            for (const auto& entry : cluster_.all(kind.gvr())) translate_object(*dialect, entry.second);
    for (const auto& entry : cluster_.all(helm_charts_gvr()))
      translate_helm_chart(entry.second, std::ranges::count(chart_configs, entry.first) > 0);
  }

  void render(ExpandedOutputs& outputs) {
    for (const auto& [key, application] : cluster_.all(applications_gvr())) {
      if (outputs.contains(key) || outputs.size() > kMostExpandedApplications) continue;
      const TrialPtr rendering = render_application(application);
      sources_.note_use(application, rendering.get());
      if (!rendering) continue;
      outputs[key] = {rendering, application};
      judge(application, *rendering, root_applications_.contains(key));
    }
  }

  Expansion finish() {
    out_.pins = sources_.pins(root_sources_);
    return std::move(out_);
  }

 private:
  void add_output(const std::string& owner, const Json& application, Json object, bool by_tenant) {
    const ObjectId id = ObjectId::of(object);
    if (const Json& site = json::find(application, {"spec", "argoCD", "site"});
        !site.is_null() && !render::is_destined_for(object, site)) {
      if (annotation_in(object, "skerry.io/health") != "ignore")
        out_.elsewhere[id.text()] = json::find(object, {"spec", "destination"});
      return;
    }
    annotate_expanded(object, kApplicationMark, owner);
    if (by_tenant) annotate_expanded(object, client::kWrittenByTenant, "true");
    if (is_left_to_site(object)) left_to_site_.insert(id.key());
    for (const auto& dialect : kinds_.dialects())
      if (id.ns == dialect->home_namespace) cluster_.add(expanded_object({"v1", "Namespace", "", id.ns}, "spec", {}));
    cluster_.add(std::move(object));
  }

  void add_generated(const Json& owner, Json object, bool left_to_site) {
    annotate_expanded(object, kExpandedFrom, ObjectId::of(owner).text());
    if (left_to_site) annotate_expanded(object, kFetchAnnotation, "site");
    if (client::is_written_by_tenant(owner)) annotate_expanded(object, client::kWrittenByTenant, "true");
    cluster_.add(std::move(object));
  }

  // What an object refers to may have been created at the site.
  void report_refusal(const Json& object, const Error& error) {
    const std::string subject = ObjectId::of(object).text();
    if (error.is(Reason::kNotFound) || has_site_value(error.message))
      out_.notes.insert(subject + ": the hub cannot check it: " + error.message);
    else if (annotation_in(object, "skerry.io/health") != "ignore" && !is_left_to_site(object))
      out_.undelivered.insert(subject + ": " + error.message);
  }

  void translate_object(Dialect& dialect, const Json& object) {
    Lookup lookup(context_, sources_);
    Result<Translation> translation = dialect.translate(Json(object), lookup);
    // It has removed a request to refresh from the object.
    if (!translation && translation.error().is(Reason::kConflict))
      translation = dialect.translate(Json(object), lookup);
    if (!translation) return report_refusal(object, translation.error());
    // The annotation on a repository holds for all its charts.
    const auto is_annotated_source = [&](const auto& read) {
      return read.first.starts_with("source.") && left_to_site_.contains(read.first);
    };
    const bool left_to_site = is_left_to_site(object) || std::ranges::any_of(lookup.generations, is_annotated_source);
    for (Json& generated : translation->objects) add_generated(object, std::move(generated), left_to_site);
  }

  void translate_helm_chart(const Json& chart, bool site_has_config) {
    const ObjectId id = ObjectId::of(chart);
    const Json& config = cluster_.find({id.api_version, "HelmChartConfig", id.ns, id.name});
    auto wanted = translate_chart(chart, config);
    if (!wanted) return report_refusal(chart, wanted.error());
    if (site_has_config && config.is_null()) configured_at_site_.insert(api::make_key(id.ns, wanted->name));
    const Json& spec = json::find(chart, "spec");
    if (!add_chart_credentials(cluster_, id.ns, spec, wanted->secret)) wanted->secret["password"] = kSiteValue;
    const auto add = [&](const char* api_version, const char* kind, const char* field, Json content) {
      add_generated(chart, expanded_object({api_version, kind, id.ns, wanted->name}, field, std::move(content)),
                    is_left_to_site(chart));
    };
    add("v1", "Secret", "stringData", wanted->secret);
    add("skerry.io/v1", "Source", "spec", wanted->source);
    add("skerry.io/v1", "Application", "spec", wanted->application);
    if (const auto files = unpack_inline_chart(base64_decode(json::str(spec, "chartContent")).value_or("")))
      sources_.supply(api::make_key(id.ns, wanted->name), {.tree = *files}).value();
  }

  // Null if the hub does not have its files.
  TrialPtr render_application(const Json& application) {
    const Json& spec = json::find(application, "spec");
    const std::string ns = ObjectId::of(application).ns;
    if (is_left_to_site(application) || json::boolean(spec, "suspend")) return nullptr;
    const Result<source::Snapshot> files = files_of_application(sources_, ns, spec);
    if (!files) return nullptr;
    const auto fetch = [&](const source::Origin& origin) {
      return sources_.fetch_remote(api::make_key(ns, json::str(spec, "source")), origin);
    };
    const bool has_site_inputs = configured_at_site_.contains(api::make_key(ns, ObjectId::of(application).name));
    return renderer_.render({application, files->tree, cluster_, api_versions_, fetch, has_site_inputs});
  }

  void judge(const Json& application, const TrialRendering& rendering, bool is_root) {
    const std::string subject = expanded_subject(application) + ": ";
    if (is_root && rendering.is_empty && !json::find(application, "spec").contains("fleet"))
      out_.broken.insert(subject + "the path " + in_quotes(json::str(application, {"spec", "path"})) +
                         " has no Kubernetes objects");
    if (json::boolean(application, {"spec", "manual"}))
      out_.notes.insert(subject + "it waits for a manual sync at each site");
    for (const std::string& placeholder : rendering.left_out)
      out_.undelivered.insert(subject + describe_left_out(placeholder));
    if (rendering.status) return;
    const std::string& cause = rendering.status.error().message;
    // The process has failed or a submodule is missing, which says nothing about the files, and what they refer to
    // stays unknown.
    const bool is_unknown =
        rendering.status.error().is(Reason::kInternalError) || rendering.status.error().is(Reason::kServiceUnavailable);
    if (is_unknown && !client::is_written_by_tenant(application)) out_.unfetched.insert(subject + cause);
    else if (!rendering.is_certain)
      out_.notes.insert(subject + "the hub cannot check it without the site's values: " + cause);
    else if (is_root || (rendering.is_chart && !client::is_written_by_tenant(application)))
      out_.broken.insert(subject + cause);
    else out_.undelivered.insert(subject + cause);
  }

  const DeliveryKinds& kinds_;
  TrialRenderer& renderer_;
  Expansion out_;
  MemoryCluster cluster_;
  client::AddOnContext context_;
  ExpandedSources sources_;
  std::set<std::string> api_versions_, administrators_;
  std::set<std::string> root_sources_, root_applications_;  // of the roots that have files
  std::set<std::string> configured_at_site_;                // Applications whose HelmChartConfig only the site has
  std::set<std::string> left_to_site_;                      // by ObjectId::key()
};

}  // namespace

std::string describe_left_out(const std::string& placeholder) {
  return "the submodule " + placeholder.substr(0, placeholder.rfind('/')) + " cannot be fetched" +
         tree::kHowToSkipSubmodule;
}

bool refers_to_files(const Json& object) {
  const ObjectId id = ObjectId::of(object);
  const std::string_view group = api::split_api_version(id.api_version).first;
  return group.ends_with(".fluxcd.io") || group == "helm.cattle.io" ||
         (group == "argoproj.io" && id.kind.starts_with("App")) || id.is("skerry.io", "Source") ||
         id.is("skerry.io", "Application");
}

Expansion Expander::expand(const std::vector<ExpansionRoot>& roots, const std::vector<std::string>& api_versions,
                           const std::vector<std::string>& chart_configs) {
  renderer_.trim();
  ExpandedOutputs given;
  for (const ExpansionRoot& root : roots) {
    if (root.files) continue;
    auto rendering = std::make_shared<TrialRendering>();
    for (const Json& object : root.objects) renderer_.take(object, *rendering);
    given[api::make_key(kAdministratorsNamespace, root.name)] = {
        rendering,
        expanded_object({"skerry.io/v1", "Application", kAdministratorsNamespace, root.name}, "spec", root.spec)};
  }
  ExpandedOutputs outputs = given;
  std::set<std::string> cloned;
  for (int count = 0; count < kMostExpansionRounds && outputs.size() <= kMostExpandedApplications; ++count) {
    const size_t cloned_before = cloned.size();
    ExpansionRound round(context_, kinds_, fetch_, renderer_, api_versions, cloned);
    for (const ExpansionRoot& root : roots) round.add_root(root);
    round.add_outputs(outputs);
    round.translate(chart_configs);
    const ExpandedOutputs before = std::exchange(outputs, given);
    round.render(outputs);
    if (outputs == before && cloned.size() == cloned_before) return round.finish();
  }
  return {.unfetched = {"a site may have at most 2,000 Applications, nested at most 30 levels deep"}};
}

}  // namespace skerry::gitops
