#include "delivery/render/kustomize_charts.h"

#include <algorithm>

#include "delivery/helm/text_template.h"
#include "delivery/render/objects.h"
#include "lib/base/semver.h"
#include "lib/base/strings.h"

namespace skerry::render {
namespace {

Result<std::string> release_name_for(const kustomize::ChartRequest& request) {
  if (request.name_template.empty()) return request.release_name.empty() ? "release-name" : request.release_name;
  if (!request.release_name.empty()) return Error(Reason::kInvalid, "releaseName and nameTemplate cannot both be set");
  auto name = helm::expand_template(request.name_template, Json(), false);
  if (!name) return error_at("nameTemplate", name.error().message);
  return name;
}

Result<Json> merged_values_of(const kustomize::ChartRequest& request) {
  Json values = Json::object();
  for (const auto& [path, text] : request.values) {
    const auto more = helm::parse_values(text);
    if (!more) return error_at(path, more.error().message);
    helm::merge_values(values, *more);
    if (weight_of(values) > kMaxValuesWeight) return error_at(path, "the values are too large together");
  }
  return values;
}

bool is_left_out(const Json& object, const kustomize::ChartRequest& request) {
  const std::string hooks = json::str(object, {"metadata", "annotations", "helm.sh/hook"});
  const auto is_test = [](std::string_view hook) { return trim(hook).starts_with("test"); };
  return !hooks.empty() &&
         (request.skip_hooks || (request.skip_tests && std::ranges::any_of(split(hooks, ','), is_test)));
}

}  // namespace

Result<tree::Tree> KustomizeCharts::fetch(const kustomize::ChartLocation& chart) {
  const std::string key = join({chart.repository, chart.name, chart.version}, "\n");
  if (const auto known = fetched_.find(key); known != fetched_.end()) return known->second;
  if (!cluster_.fetch) return Error(Reason::kInvalid, "it is not in the Source, and nothing can be fetched here");
  tree::Tree files = TRY(cluster_.fetch({"chart", chart.repository, chart.name, chart.version}));
  return fetched_[key] = std::move(files);
}

Result<std::string> KustomizeCharts::read_remote(const kustomize::ChartLocation& chart, const std::string& path) {
  const auto files = fetch(chart);
  if (!files) return error_at("chart " + chart.name, files.error().message);
  if (!files->has(path)) return error_at("chart " + chart.name, "it has no file " + path);
  return files->read(path);
}

Result<bool> KustomizeCharts::has_remote(const kustomize::ChartLocation& chart, const std::string& path) {
  const auto files = fetch(chart);
  if (!files) return error_at("chart " + chart.name, files.error().message);
  return files->has(path);
}

// Two releases must not get the same passwords, and one keeps its own when its directory moves. Any change here
// changes the passwords of existing releases.
std::string KustomizeCharts::seed_for(const kustomize::ChartRequest& request, const helm::Release& release) {
  if (cluster_.seed.empty()) return SystemRandom().bytes(32);
  const std::string identity = join({release.ns, release.name, request.chart.name, request.name_affixes}, "\n");
  return join({cluster_.seed, identity, std::to_string(uses_[identity]++)}, "\n");
}

Result<helm::Chart> KustomizeCharts::load(const kustomize::ChartLocation& chart) {
  if (!chart.directory.empty()) return load_local_(chart);
  const tree::Tree files = TRY(fetch(chart));
  return helm::Chart::load(files);
}

Result<std::vector<std::string>> KustomizeCharts::render_documents(const kustomize::ChartRequest& request) {
  const helm::Chart chart = TRY(load(request.chart));
  std::string name = TRY(release_name_for(request));
  Json values = TRY(merged_values_of(request));
  helm::Release release{.name = std::move(name),
                        .ns = request.ns.empty() ? "default" : request.ns,
                        .values = std::move(values),
                        .kube_version = request.kube_version.empty() ? cluster_.kube_version : request.kube_version,
                        .api_versions = cluster_.api_versions,
                        .now = cluster_.now,
                        .keep_texts = true};
  if (!request.kube_version.empty() && !SemanticVersion::parse(request.kube_version))
    return error_at("kubeVersion", in_quotes(request.kube_version) + " is not a version");
  release.api_versions.insert(release.api_versions.end(), request.api_versions.begin(), request.api_versions.end());
  helm::StableRandom random(seed_for(request, release));
  release.random = &random;
  helm::Rendered made = TRY(chart.render(release));
  std::ranges::for_each(made.missing_apis, cluster_.note_missing_api);
  has_rendered_ = true;
  is_repeatable_ = is_repeatable_ && !made.used_random && !made.used_time;
  warnings_.insert(warnings_.end(), made.warnings.begin(), made.warnings.end());
  std::vector<std::string> texts;
  if (request.include_crds) texts = std::move(made.definition_texts);
  for (size_t i = 0; i < made.objects.size(); ++i)
    if (!is_left_out(made.objects[i], request)) texts.push_back(std::move(made.object_texts[i]));
  return texts;
}

Result<std::vector<std::string>> KustomizeCharts::render(const kustomize::ChartRequest& request) {
  auto objects = render_documents(request);
  if (!objects) return error_at("chart " + request.chart.name, objects.error().message);
  return objects;
}

}  // namespace skerry::render
