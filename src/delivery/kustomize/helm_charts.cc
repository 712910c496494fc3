#include "delivery/kustomize/helm_charts.h"

#include "delivery/kustomize/allowance.h"
#include "delivery/kustomize/bad.h"
#include "delivery/kustomize/merge.h"
#include "lib/json/yaml.h"

namespace skerry::kustomize {
namespace {

class ChartInflation {
 public:
  ChartInflation(const Json& configuration, const Loader& loader, const Options& options)
      : configuration_(configuration), loader_(loader), options_(options) {}

  Result<ResMap> run(const std::string& name_affixes) {
    TRY(locate());
    ChartRequest request{.chart = chart_,
                         .release_name = text("releaseName"),
                         .name_template = text("nameTemplate"),
                         .ns = text("namespace"),
                         .name_affixes = name_affixes,
                         .kube_version = text("kubeVersion"),
                         .api_versions = json::strings(json::find(configuration_, "apiVersions")),
                         .include_crds = json::boolean(configuration_, "includeCRDs"),
                         .skip_hooks = json::boolean(configuration_, "skipHooks"),
                         .skip_tests = json::boolean(configuration_, "skipTests")};
    if (request.kube_version.empty()) request.kube_version = options_.helm_kube_version;
    if (request.api_versions.empty()) request.api_versions = options_.helm_api_versions;
    request.values.push_back(TRY(first_values()));
    for (const std::string& path : json::strings(json::find(configuration_, "additionalValuesFiles"))) {
      auto content = read(path);
      if (!content) return bad("could not load additionalValuesFile: " + content.error().message);
      request.values.push_back({path, std::move(*content)});
    }
    return resources_from(TRY(options_.charts->render(request)));
  }

 private:
  std::string text(const char* field) const { return json::str(configuration_, field); }

  // The directory is the one into which kustomize unpacks the chart. If it exists, nothing is fetched.
  Status locate() {
    chart_ = {.repository = text("repo"), .name = text("name"), .version = text("version")};
    std::string home = join_path(loader_.root(), text("chartHome").empty() ? "charts" : text("chartHome"));
    if (!chart_.version.empty() && !chart_.repository.empty()) home += "/" + chart_.name + "-" + chart_.version;
    directory_ = join_path("/", home + "/" + chart_.name);
    chart_.boundary = loader_.chart_boundary();
    chart_.directory = TRY(loader_.chart_directory(directory_, chart_.boundary));
    if (chart_.directory.empty() && chart_.repository.empty())
      return bad("no repo specified for pull, no chart found at '" + directory_ + "'");
    if (chart_.version.empty() && json::boolean(configuration_, "devel")) chart_.version = ">0.0.0-0";
    return {};
  }

  // A values file may be one of the fetched chart, which is not written to the disk here.
  Result<std::string> read(const std::string& path) const {
    const std::string full = join_path(loader_.root(), path);
    if (!chart_.directory.empty() || is_remote_file(path) || !full.starts_with(directory_ + "/"))
      return loader_.load(path);
    std::string content = TRY(options_.charts->read_remote(chart_, full.substr(directory_.size() + 1)));
    TRY(Allowance::spend(content.size()));
    return content;
  }

  // A chart needs no values.yaml, although kustomize fails without one.
  Result<std::string> read_first_file(const std::string& path) const {
    if (!text("valuesFile").empty()) return read(path);
    if (!chart_.directory.empty() && !loader_.exists(path)) return std::string();
    if (chart_.directory.empty() && !TRY(options_.charts->has_remote(chart_, "values.yaml"))) return std::string();
    return read(path);
  }

  // `valuesFile` and `valuesInline` become one file, by the rules of a strategic merge patch.
  Result<ChartRequest::ValuesFile> first_values() const {
    const std::string path = text("valuesFile").empty() ? directory_ + "/values.yaml" : text("valuesFile");
    const Json& inline_values = json::find(configuration_, "valuesInline");
    if (!inline_values.empty() && text("valuesMerge") == "replace")
      return ChartRequest::ValuesFile{"valuesInline", json::dump_yaml(inline_values)};
    const std::string content = TRY(read_first_file(path));
    if (inline_values.empty()) return ChartRequest::ValuesFile{path, content};
    auto documents = parse_nodes(content, Duplicates::kLastWins);
    if (!documents) return bad("could not parse values file " + path + ": " + documents.error().message);
    Node lower = documents->empty() ? Node::map() : std::move(documents->front()), upper = from_json(inline_values);
    if (text("valuesMerge") == "merge") std::swap(lower, upper);
    if (const Status merged = strategic_merge(lower, upper); !merged)
      return bad("could not merge valuesInline with " + path + ": " + merged.error().message);
    return ChartRequest::ValuesFile{path, json::dump_yaml(to_json(lower))};
  }

  static Result<ResMap> resources_from(std::vector<std::string> texts) {
    std::vector<Node> documents;
    for (std::string& text : texts) {
      auto nodes = parse_nodes(std::exchange(text, {}), Duplicates::kLastWins);
      if (!nodes) return bad("could not parse the output of the chart: " + nodes.error().message);
      for (Node& node : *nodes) {
        TRY(Allowance::spend(weight_of(node)));
        documents.push_back(std::move(node));
      }
    }
    ResMap out;
    for (ResourcePtr& resource : TRY(resources_of(std::move(documents)))) {
      resource->from_chart = true;
      TRY(out.append(std::move(resource)));
    }
    return out;
  }

  const Json& configuration_;
  const Loader& loader_;
  const Options& options_;
  std::string directory_;
  ChartLocation chart_;
};

}  // namespace

void convert_legacy_charts(Json& fields) {
  constexpr std::pair<const char*, const char*> kSuccessors[] = {
      {"chartName", "name"},         {"chartVersion", "version"},     {"chartRepoUrl", "repo"},
      {"values", "valuesFile"},      {"valuesLocal", "valuesInline"}, {"valuesMerge", "valuesMerge"},
      {"releaseName", "releaseName"}};
  const bool has_globals = json::find(fields, "helmGlobals").is_object();
  const Json entries = json::list_of(fields, "helmChartInflationGenerator");
  for (const Json& entry : entries) {
    Json chart = Json::object();
    for (const auto& [from, to] : kSuccessors) chart[to] = json::find(entry, from);
    fields["helmCharts"].push_back(std::move(chart));
    if (const std::string home = json::str(entry, "chartHome"); !has_globals && !home.empty())
      fields["helmGlobals"]["chartHome"] = home;
  }
}

std::vector<Json> chart_configurations(const Kustomization& kustomization, const std::string& ns) {
  std::vector<Json> out;
  for (const Json& entry : kustomization.list("helmCharts")) {
    Json& configuration = out.emplace_back(Json::object());
    if (!ns.empty()) configuration["namespace"] = ns;
    for (const Json* fields : {&json::find(kustomization.fields, "helmGlobals"), &entry})
      for (const auto& [name, value] : json::object_or_empty(*fields).items())
        if (!value.empty() && value != "" && value != false) configuration[name] = value;
  }
  return out;
}

Status check_chart_configuration(const Json& configuration, const Options& options) {
  if (options.charts == nullptr) return bad(options.without_charts);
  if (json::str(configuration, "name").empty()) return bad("chart name cannot be empty");
  const std::string merge = json::str(configuration, "valuesMerge");
  if (!merge.empty() && merge != "merge" && merge != "override" && merge != "replace")
    return bad("valuesMerge must be one of [merge override replace]");
  if (const Json& values = json::find(configuration, "valuesInline"); !values.is_null() && !values.is_object())
    return bad("valuesInline must be a map");
  return {};
}

Result<ResMap> inflate_chart(const Json& configuration, const std::string& name_affixes, const Loader& loader,
                             const Options& options) {
  return ChartInflation(configuration, loader, options).run(name_affixes);
}

}  // namespace skerry::kustomize
