#include "delivery/render/render.h"

#include <algorithm>

#include "delivery/render/argo_cd.h"
#include "delivery/render/flux.h"
#include "delivery/render/flux_root.h"
#include "delivery/render/missing_submodules.h"
#include "delivery/render/objects.h"
#include "delivery/render/original.h"
#include "delivery/render/rancher_fleet.h"
#include "delivery/render/variables.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

Result<Json> values_of_recipe(Reading& reading, const Recipe& recipe) {
  Json values = Json::object();
  for (const std::string& path : recipe.values_files)
    TRY(add_values(values, TRY(reading.read_values(path)), path, recipe.variables));
  TRY(add_values(values, recipe.values, "helm.values", recipe.variables));
  return values;
}

// The top of a repository for Argo CD cannot be applied as it is. It stands for its app of apps, if exactly one of its
// directories is a chart of Argo CD's Applications. Returns that directory, or nothing.
std::string app_of_apps(const tree::Tree& files, const Recipe& recipe) {
  if (clean_path("./" + recipe.path) != "." || recipe.format != Format::kDetect || recipe.owner.is_null()) return "";
  std::set<std::string> charts;
  for (const tree::File& file : files.files()) {
    if (file.path.starts_with('.')) continue;
    const std::string top = file.path.substr(0, file.path.find('/'));
    if (top == file.path && (top == "Kustomization" || top.ends_with(".yaml") || top.ends_with(".yml"))) return "";
    if (!file.path.starts_with(top + "/templates/") || !files.has(top + "/Chart.yaml")) continue;
    const std::string text = "\n" + files.read(file.path).value_or("");
    if (text.find("\napiVersion: argoproj.io/") != text.npos && text.find("\nkind: Application") != text.npos)
      charts.insert(top);
  }
  if (charts.size() != 1) return "";
  // A chart that is added beside manifests that were applied before must not take their place.
  const std::vector<std::string>& before = recipe.known_manifests;
  return before.empty() || std::ranges::count(before, *charts.begin() + "/Chart.yaml") > 0 ? *charts.begin() : "";
}

Result<Rendered> render_plainly(Reading& reading, const Recipe& recipe, const Cluster& cluster) {
  const std::string apps = app_of_apps(reading.tree, recipe);
  Original original = TRY(read_original(reading, apps.empty() ? recipe.path : apps, recipe.format));
  Rendered out = std::move(original.content);
  if (original.chart) {
    Json values = TRY(values_of_recipe(reading, recipe));
    const std::vector<std::string> notes = std::move(out.notes);
    out = TRY(render_chart(*original.chart, recipe, std::move(values), cluster));
    out.notes.insert(out.notes.end(), notes.begin(), notes.end());
  } else if (!recipe.values_files.empty() || !recipe.values.empty()) {
    return error_at(clean_path(recipe.path), "values are given, but there is no Chart.yaml");
  }
  if (!apps.empty()) out.notes.push_back("only " + apps + " is applied: it is the chart of Argo CD's Applications");
  const Placement placement(out.objects);
  Uniqueness uniqueness;
  size_t weight = 0;
  for (size_t i = 0; i < out.objects.size(); ++i) {
    Json& object = out.objects[i];
    if (!original.chart) {
      for (const std::string& warning : mistyped_variables(object, recipe.variables))
        out.warnings.push_back(out.origins[i] + ": " + warning);
      if (auto done = substitute_in_object(object, recipe.variables); !done)
        return error_at(out.origins[i], done.error().message);
    }
    weight += weight_of(object);
    if (weight > kMaxWeight) return error_at(out.origins[i], "the objects are too large together");
    placement.place(object, recipe.target_namespace, cluster);
    TRY(uniqueness.add(object, out.origins[i]));
  }
  out.files.assign(reading.paths.begin(), reading.paths.end());
  out.has_encrypted = reading.has_encrypted;
  return out;
}

Result<Rendered> read_without_rendering(Reading& reading, const Recipe& recipe) {
  Rendered out = TRY(read_original(reading, recipe.path, recipe.format)).content;
  out.files.assign(reading.paths.begin(), reading.paths.end());
  out.has_encrypted = reading.has_encrypted;
  return out;
}

Result<Rendered> render_strictly(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster) {
  Reading reading(files, cluster);
  reading.known_manifests = {recipe.known_manifests.begin(), recipe.known_manifests.end()};
  if (recipe.only_reads) return read_without_rendering(reading, recipe);
  if (!recipe.argo_cd.is_null()) return render_argo_cd(reading, recipe, cluster);
  if (TRY(is_rancher_fleet(files, recipe))) return render_rancher_fleet(reading, recipe, cluster);
  if (is_root_recipe(recipe))
    return render_root(files, recipe, cluster, [&] { return render_plainly(reading, recipe, cluster); });
  if (is_for_flux(files, recipe)) return render_for_flux(files, recipe, cluster);
  return render_plainly(reading, recipe, cluster);
}

}  // namespace

Result<Recipe> Recipe::from_spec(const Json& spec) {
  const Json& helm = json::find(spec, "helm");
  Recipe recipe{.path = json::str(spec, "path"),
                .target_namespace = json::str(spec, "targetNamespace"),
                .variables = json::find(spec, "variables"),
                .argo_cd = json::find(spec, "argoCD"),
                .fleet = json::find(spec, "fleet"),
                .release_name = json::str(helm, "releaseName"),
                .values = json::find(helm, "values"),
                .integer_values = json::strings(json::find(helm, "integerValues"))};
  recipe.flux = json::find(spec, "flux");
  const std::string format = json::str(spec, "format");
  if (format == "Manifests") recipe.format = Format::kManifests;
  else if (format == "Kustomize") recipe.format = Format::kKustomize;
  else if (format == "Helm") recipe.format = Format::kHelm;
  else if (!format.empty()) return error_at("format", in_quotes(format) + " is none of Manifests, Kustomize and Helm");
  for (const std::string& file : json::strings(json::find(helm, "valuesFiles")))
    recipe.values_files.push_back(clean_path("./" + recipe.path + "/" + file));
  return recipe;
}

Result<Rendered> render(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster) {
  return render_around_submodules(render_strictly, files, recipe, cluster);
}

}  // namespace skerry::render
