#include "delivery/render/flux.h"

#include <algorithm>

#include "delivery/kustomize/fields.h"
#include "delivery/render/composition.h"
#include "delivery/render/envsubst.h"
#include "delivery/render/flux_artifact.h"
#include "delivery/render/objects.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"
#include "lib/tree/missing.h"
#include "lib/tree/mount.h"
#include "lib/tree/tar.h"

namespace skerry::render {
namespace {

constexpr char kNoHelmCharts[] = "helmCharts is not supported by Flux: use a HelmRelease";

// The directories of the clusters that `path` may mean: itself, or for the top of a repository all that it has.
std::vector<std::string> bootstrapped_clusters(const tree::Tree& files, const std::string& path) {
  if (!kustomization_in(files, path).empty() || files.has(path_from(path, "Chart.yaml"))) return {};
  std::vector<std::string> found;
  for (const tree::File& file : files.below(path)) {
    if (!("/" + file.path).ends_with("/" + std::string(kFluxSyncFile))) continue;
    const std::string directory = path_from(file.path, "../..");
    if (kustomization_in(files, path_from(directory, "flux-system")).empty()) continue;
    if (directory == path) return {path};
    if (path.empty()) found.push_back(directory);
  }
  return found;
}

// Every YAML file below `directory`, but a directory with a kustomization in place of its files.
Json scanned_resources(const tree::Tree& files, const std::string& directory) {
  const tree::Tree below = files.subtree(directory);
  Json resources = Json::array();
  for (const tree::File& file : below.files()) {
    size_t end = file.path.find('/');
    while (end != file.path.npos && kustomization_in(below, file.path.substr(0, end)).empty())
      end = file.path.find('/', end + 1);
    const std::string resource = "./" + file.path.substr(0, end);
    const bool counts = end != file.path.npos || resource.ends_with(".yaml") || resource.ends_with(".yml");
    if (counts && (resources.empty() || resources.back() != resource)) resources.push_back(resource);
  }
  return resources;
}

void add_to_kustomization(Json& kustomization, const Json& additions) {
  for (const auto& item : json::object_or_empty(additions).items()) {
    Json& field = kustomization[item.key()];
    if (!item.value().is_array() || !field.is_array()) {
      field = item.value();
      continue;
    }
    for (const Json& entry : item.value()) {
      const auto same_image = std::find_if(field.begin(), field.end(), [&](const Json& other) {
        return item.key() == "images" && json::find(other, "name") == json::find(entry, "name");
      });
      if (same_image == field.end()) field.push_back(entry);
      else *same_image = entry;
    }
  }
}

Result<Json> read_flux_kustomization(Reading& reading, const std::string& file, std::vector<std::string>& ignored) {
  const std::string text = TRY(reading.read(file));
  // A stream gets a final newline, which would change a block scalar at the end of the file.
  if (auto only = json::parse_yaml(text, json::DuplicateKeys::kLastWins); only && only->is_object()) return only;
  auto documents = json::parse_yaml_stream(text, json::DuplicateKeys::kLastWins);
  if (!documents) return error_at(file, documents.error().message);
  if (documents->empty()) return Json::object();
  if (!documents->front().is_object()) return error_at(file, "it is no kustomization");
  if (documents->size() > 1) ignored.emplace_back("extra YAML documents");
  return std::move(documents->front());
}

// Flux applies this prefix, but released versions of Skerry do not. Adding it would replace the deployed objects.
// So would dropping it after a handover from Flux, which sets keepsNamePrefix.
bool drop_prefix_without_resources(Json& kustomization) {
  if (!json::list_of(kustomization, "resources").empty() || kustomization.contains("namespace")) return false;
  const bool had_prefix = !json::str(kustomization, "namePrefix").empty();
  kustomization["namePrefix"] = "";
  return had_prefix;
}

// Returns the warnings. What is left out of the file is added to `ignored`.
Result<std::vector<std::string>> prepare_for_kustomize(Json& kustomization, const std::string& file,
                                                       const Json& options, std::vector<std::string>& ignored) {
  std::vector<std::string> warnings;
  if (!json::boolean(options, "keepsNamePrefix") && drop_prefix_without_resources(kustomization))
    warnings.push_back(file + ": unlike in Flux, namePrefix is ignored without resources or a namespace");
  for (const Json& image : json::list_of(kustomization, "images"))
    if (const Json& tag = json::find(image, "newTag"); tag.is_number_float())
      warnings.push_back(file + ": as in Flux, newTag is read as the number " + json::dump(tag) +
                         ", because it has no quotes");
  for (const std::string& field : kustomize::coerce_kustomization(kustomization))
    ignored.push_back("unknown field " + in_quotes(field));
  Json& resources = kustomization["resources"];
  if (resources.is_null()) resources = Json::array();  // or kustomize would refuse it as empty
  if (ignored.empty()) return warnings;
  // A misspelled `resources` would prune everything.
  if (resources.empty() && json::list_of(kustomization, "bases").empty()) return error_at(file, join(ignored, ", "));
  warnings.push_back(file + ": ignored, as in Flux: " + join(ignored, ", "));
  return warnings;
}

bool is_kustomize_config(const Json& object) {
  return json::str(object, "kind") == "Kustomization" &&
         json::str(object, "apiVersion").starts_with("kustomize.config.k8s.io/");
}

void convert_labels_to_strings(Json& object) {
  if (!json::find(object, {"metadata", "labels"}).is_object()) return;
  for (Json& value : object["metadata"]["labels"])
    if (value.is_number() || value.is_boolean()) value = json::dump(value);
}

Status substitute_for_flux(Rendered& out, const Json& variables) {
  if (variables.empty()) return {};
  Rendered done;
  size_t weight = 0;
  for (size_t i = 0; i < out.objects.size(); ++i) {
    Json object = TRY(substitute_flux_variables(std::move(out.objects[i]), variables));
    if ((weight += weight_of(object)) > kMaxWeight)
      return error_at(out.origins[i], "the objects are too large together");
    TRY(add_object({std::move(object), out.origins[i]}, done));
  }
  out.objects = std::move(done.objects);
  out.origins = std::move(done.origins);
  return {};
}

bool is_helm_hook(const Json& object) {
  return !json::find(object, {"metadata", "annotations", "helm.sh/hook"}).is_null();
}

// Takes the objects for which `goes(index)` holds out of `out`.
Json extract_objects(Rendered& out, const std::function<bool(size_t)>& goes) {
  Json taken = Json::array();
  Rendered kept;
  for (size_t i = 0; i < out.objects.size(); ++i) {
    if (goes(i)) {
      taken.push_back(std::move(out.objects[i]));
      continue;
    }
    kept.definitions += i < out.definitions;
    kept.objects.push_back(std::move(out.objects[i]));
    kept.origins.push_back(std::move(out.origins[i]));
  }
  out.objects = std::move(kept.objects);
  out.origins = std::move(kept.origins);
  out.definitions = kept.definitions;
  return taken;
}

// As in Helm, a post-renderer sees neither hooks nor crds/.
Status post_render(Rendered& out, const Json& renderer, const Cluster& cluster) {
  std::string manifest;
  for (const Json& object :
       extract_objects(out, [&](size_t i) { return i >= out.definitions && !is_helm_hook(out.objects[i]); }))
    manifest += "---\n" + json::dump_yaml(object);
  Json kustomization = json::object_or_empty(renderer);
  kustomization["resources"] = Json::array({"chart.yaml"});
  const tree::Tree files = tree::Tree::of({{"postRenderers/kustomization.yaml", json::dump_yaml(kustomization)},
                                           {"postRenderers/chart.yaml", std::move(manifest)}});
  Reading reading(files, cluster);
  reading.refuses_helm_charts = kNoHelmCharts;
  return append(out, TRY(read_original(reading, "postRenderers", Format::kKustomize)).content);
}

Result<Rendered> release_for_flux(Reading& reading, std::string path, const Recipe& recipe, const Cluster& cluster) {
  const Json& options = recipe.flux;
  tree::Tree files = reading.tree;
  if (files.has(path)) files = TRY(tree::from_tar(TRY(reading.read(std::exchange(path, ""))), {}));
  if (path.empty() && !files.empty() && !files.has("Chart.yaml"))  // a packed chart has its files in one directory
    files = files.subtree(split(files.files().front().path, '/').front());
  if (const auto names = json::strings(json::find(options, "valuesFiles")); !names.empty()) {
    Reading from_top(files, cluster);
    Json defaults = Json::object();  // in place of values.yaml
    for (const std::string& name : names) {
      reading.paths.insert(path_from("", name));
      TRY(tree::require_path(files, name));
      if (files.has(name) || !json::boolean(options, "ignoreMissingValuesFiles"))
        helm::merge_values(defaults, TRY(from_top.read_values(name)));
    }
    reading.has_encrypted |= from_top.has_encrypted;
    files = tree::mount(files, path, tree::Tree::of({{"values.yaml", json::dump_yaml(defaults)}}));
  }
  Reading inner(files, cluster);
  const Original original = TRY(read_original(inner, path, Format::kHelm));
  reading.paths.merge(inner.paths);
  Rendered out = TRY(render_chart(original.chart.value(), recipe, json::object_or_empty(recipe.values), cluster,
                                  !json::boolean(options, "skipSchemaValidation")));
  extract_objects(out, [&](size_t i) {
    return i < out.definitions ? json::boolean(options, "skipCRDs")
                               : json::boolean(options, "skipHooks") && is_helm_hook(out.objects[i]);
  });
  for (const Json& renderer : json::list_of(options, "postRenderers")) TRY(post_render(out, renderer, cluster));
  return out;
}

}  // namespace

Result<std::string> flux_cluster_directory(const tree::Tree& files, const std::string& path) {
  if (!path.empty() && path_from(path, "../" + std::string(kFluxSyncFile)) == path + "/gotk-sync.yaml" &&
      files.has(path + "/gotk-sync.yaml"))
    return path_from(path, "..");
  const std::vector<std::string> clusters = bootstrapped_clusters(files, path);
  if (clusters.size() > 1)
    return Error(Reason::kInvalid,
                 "this Flux repository has several clusters; choose one with --gitops-path: " + join(clusters, ", "));
  return clusters.empty() ? path : clusters[0];
}

Result<Rendered> build_for_flux(Reading& reading, const std::string& path, const Json& options,
                                const Cluster& cluster) {
  const tree::Tree& files = reading.tree;
  TRY(tree::require_path(files, path));
  if (!files.has_folder(path))
    return Error(Reason::kNotFound, (path.empty() ? "." : path) + ": there is no such directory");
  std::string file = kustomization_in(files, path);
  Json kustomization = Json::object(), additions = json::object_or_empty(json::find(options, "kustomize"));
  std::vector<std::string> ignored;
  if (file.empty()) {
    file = path_from(path, "kustomization.yaml");
    kustomization["resources"] = scanned_resources(files, path);
  } else {
    kustomization = TRY(read_flux_kustomization(reading, file, ignored));
  }
  if (json::boolean(options, "ignoreMissingComponents")) {
    std::vector<std::string> components = json::strings(json::find(additions, "components"));
    for (const std::string& one : components) TRY(tree::require_path(files, path_from(path, one)));
    std::erase_if(components, [&](const std::string& one) { return !files.has_folder(path_from(path, one)); });
    additions["components"] = components;
  }
  const bool names_resources = kustomization.contains("resources");
  add_to_kustomization(kustomization, additions);
  const auto warnings = TRY(prepare_for_kustomize(kustomization, file, options, ignored));

  const tree::Tree changed = tree::mount(files, "", tree::Tree::of({{file, json::dump_yaml(kustomization)}}));
  Reading inner(changed, cluster);
  inner.load_restrictions = false;
  inner.refuses_helm_charts = kNoHelmCharts;
  Rendered out = TRY(read_original(inner, path, Format::kKustomize)).content;
  extract_objects(out, [&](size_t i) { return is_kustomize_config(out.objects[i]); });
  out.warnings.insert(out.warnings.end(), warnings.begin(), warnings.end());
  if (!ignored.empty()) out.doubt = "a part of " + file + " is ignored (" + join(ignored, ", ") + ")";
  else if (out.objects.empty() && !names_resources) out.doubt = file + " has no `resources`";
  reading.paths.merge(inner.paths);
  reading.has_encrypted |= inner.has_encrypted;
  return out;
}

// On the object as YAML, so that a value can become a number or a map.
Result<Json> substitute_flux_variables(Json object, const Json& variables) {
  const auto disables = [&](const char* place) {
    return json::str(object, {"metadata", place, "kustomize.toolkit.fluxcd.io/substitute"}) == "disabled";
  };
  if (variables.empty() || disables("labels") || disables("annotations")) return object;
  const std::string text = json::dump_yaml(object);
  if (text.find('$') == text.npos) return object;
  const auto expanded = envsubst(text, variables);
  auto parsed = expanded ? json::parse_yaml(*expanded, json::DuplicateKeys::kLastWins) : expanded.error();
  if (!parsed) return error_at(identity_of(object), "postBuild: " + parsed.error().message);
  return parsed;
}

Status post_build_for_flux(Rendered& out, const Json& options) {
  TRY(substitute_for_flux(out, json::object_or_empty(json::find(options, "substitute"))));
  if (out.format != Format::kHelm) std::ranges::for_each(out.objects, convert_labels_to_strings);
  for (Json& object : out.objects)
    for (const char* field : {"labels", "annotations"})
      for (const auto& item : json::object_or_empty(json::find(options, field)).items()) {
        if (out.format == Format::kHelm && is_helm_hook(object)) continue;
        Json& map = object["metadata"][field];
        if (!map.is_null() && !map.is_object())
          return error_at(identity_of(object), std::string(field) + " must be a map");
        map[item.key()] = item.value();
      }
  return {};
}

bool is_for_flux(const tree::Tree& files, const Recipe& recipe) {
  return recipe.flux.is_object() ||
         (recipe.format == Format::kDetect && !bootstrapped_clusters(files, path_from("", recipe.path)).empty());
}

Result<Rendered> render_for_flux(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster) {
  const Json& options = recipe.flux;
  const bool is_chart = recipe.format == Format::kHelm;
  const tree::Tree artifact = TRY(flux_artifact(files, options));
  std::string path = path_from("", recipe.path);
  if (options.is_null()) path = TRY(flux_cluster_directory(artifact, path));
  Reading reading(artifact, cluster);
  Rendered out = TRY(is_chart ? release_for_flux(reading, path, recipe, cluster)
                              : build_for_flux(reading, path, options, cluster));
  TRY(post_build_for_flux(out, options));
  std::erase_if(reading.paths, [&](const std::string& read) { return options.is_null() && !files.has(read); });
  if (options.is_null()) reading.paths.insert(path_from(path, std::string(kFluxSyncFile)));
  return conclude(reading, std::move(out), recipe.target_namespace, cluster);
}

}  // namespace skerry::render
