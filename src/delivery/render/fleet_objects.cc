#include "delivery/render/fleet_objects.h"

#include <algorithm>

#include "delivery/render/composition.h"
#include "delivery/render/glob.h"
#include "delivery/render/manifests.h"
#include "delivery/render/objects.h"
#include "kube/api/strategic_merge.h"
#include "lib/base/strings.h"
#include "lib/json/patch.h"
#include "lib/tree/mount.h"
#include "lib/tree/tar.h"

namespace skerry::render {
namespace {

// A line of a .fleetignore matches the name of a file or directory at any depth below it; "name/*" a directory.
Result<tree::Tree> without_fleet_ignored(const tree::Tree& files, const std::string& directory) {
  std::vector<std::pair<std::string, Glob>> rules;  // with the prefix of the paths that it is for
  for (const tree::File& file : files.below(directory)) {
    if (!("/" + file.path).ends_with("/.fleetignore")) continue;
    const std::string text = TRY(files.read(file.path)), prefix = file.path.substr(0, file.path.rfind('/') + 1);
    for (std::string_view line : split(text, '\n')) {
      line = trim(line);
      if (line.empty() || line.starts_with('#')) continue;
      const std::string glob = "{,**/}" + std::string(line) + (line.ends_with("/*") ? "*" : "{,/**}");
      rules.emplace_back(prefix, Glob(glob, Glob::kWithinSegment));
    }
  }
  if (rules.empty()) return files;
  std::vector<tree::File> kept;
  for (const tree::File& file : files.files()) {
    const auto ignores = [&](const auto& rule) {
      return file.path.starts_with(rule.first) && rule.second.matches(file.path.substr(rule.first.size()));
    };
    if (file.path.starts_with(kFleetChartDirectory) || std::ranges::none_of(rules, ignores)) kept.push_back(file);
  }
  return tree::Tree(std::move(kept), files.contents());
}

Result<Json> only_document(const std::string& path, const std::string& text) {
  std::vector<Document> documents = TRY(parse_documents(path, text));
  if (documents.size() != 1) return error_at(path, "a patch and the file that it patches must have one document each");
  return std::move(documents[0].value);
}

Result<Json> apply_overlay_patch(const Json& object, const Json& patch) {
  if (patch.is_array()) return json::apply_json_patch(object, patch);
  if (const api::Resource* row = builtin_row(object)) return api::apply_strategic_merge(row->schema, object, patch);
  return json::apply_merge_patch(object, patch);
}

class BundleRenderer {
 public:
  BundleRenderer(Reading& reading, const FleetBundle& bundle, const Recipe& recipe, const Cluster& cluster)
      : reading_(reading), bundle_(bundle), recipe_(recipe), cluster_(cluster), directory_(bundle.directory) {}

  Result<Rendered> render() {
    const std::string base = path_from(directory_, json::str(bundle_.options, {"kustomize", "dir"}));
    const std::string kustomization = kustomization_in(reading_.tree, base), chart = TRY(chart_path());
    const bool has_chart = chart != directory_ || reading_.tree.has(path_from(chart, "Chart.yaml"));
    if (kustomization.empty() && base != directory_) return error_at(bundle_.file, base + " has no kustomization.yaml");
    if (kustomization.empty()) return has_chart ? from_chart(chart) : from_manifests();
    if (!has_chart) return TRY(read_original(reading_, base, Format::kKustomize)).content;
    return kustomized(TRY(from_chart(chart)), kustomization);
  }

 private:
  Result<std::string> chart_path() const {
    if (const Json remote = bundle_.remote_chart(reading_.tree); !remote.is_null()) {
      // The chart's Source is changed by the repository's Application, which may not have seen this commit yet.
      if (remote != json::find(recipe_.fleet, "chart"))
        return error_at(bundle_.file, "the Source of its chart has not been updated yet");
      return std::string(kFleetChartDirectory);
    }
    return path_from(directory_, json::str(bundle_.options, {"helm", "chart"}));
  }

  Result<Original> load_chart(const std::string& path) {
    if (!reading_.tree.has(path)) return read_original(reading_, path, Format::kHelm);
    const tree::Tree unpacked = TRY(tree::from_tar(TRY(reading_.read(path)), {.files = 5000, .bytes = 32 << 20}));
    Reading packed(unpacked, cluster_);
    return read_original(packed, "", Format::kHelm);
  }

  Result<Rendered> from_chart(const std::string& path) {
    const Original original = TRY(load_chart(path));
    if (!original.chart) return error_at(path, "there is no Chart.yaml");
    Json values = json::object_or_empty(json::find(bundle_.options, {"helm", "values"}));
    TRY(add_values(values, recipe_.values, "helm.valuesFrom", Json()));
    return render_chart(*original.chart, recipe_, std::move(values), cluster_,
                        !json::boolean(bundle_.options, {"helm", "skipSchemaValidation"}));
  }

  // The chart's objects become the kustomization's first resource. Its CRDs and hooks pass unchanged, as in Helm.
  Result<Rendered> kustomized(Rendered chart, const std::string& kustomization) {
    constexpr char kChartOutput[] = "fleet-manifests.yaml";
    Rendered out{.warnings = chart.warnings, .repeatable = chart.repeatable, .release = std::move(chart.release)};
    out.definitions = chart.definitions;
    std::string manifests;
    for (size_t i = 0; i < chart.objects.size(); ++i) {
      Json& object = chart.objects[i];
      if (i >= chart.definitions && json::find(object, {"metadata", "annotations", "helm.sh/hook"}).is_null())
        manifests += "---\n" + json::dump(object) + "\n";
      else TRY(add_object({std::move(object), chart.origins[i]}, out));
    }
    Json file = TRY(reading_.read_values(kustomization));
    std::vector<std::string> resources = json::strings(json::find(file, "resources"));
    if (std::ranges::count(resources, kChartOutput) == 0) resources.insert(resources.begin(), kChartOutput);
    file["resources"] = resources;
    const std::string base = path_from(kustomization, "..");
    std::map<std::string, std::string> files{{kustomization, json::dump(file)},
                                             {path_from(base, kChartOutput), manifests}};
    TRY(append(out, TRY(build_with_files(reading_, base, std::move(files), cluster_))));
    return out;
  }

  // A file of an overlay replaces that of the same path. NAME_patch.yaml patches NAME.yaml.
  Result<std::map<std::string, std::string>> overlaid_files() {
    std::map<std::string, std::string> changed;
    for (const std::string& overlay : json::strings(json::find(bundle_.options, {"yaml", "overlays"}))) {
      const std::string top = path_from(directory_, "overlays/" + overlay);
      for (const tree::File& file : reading_.tree.below(top)) {
        std::string path = path_from(directory_, file.path.substr(top.size())), text = TRY(reading_.read(file.path));
        if (const size_t mark = path.find("_patch.", path.rfind('/') + 1); mark != path.npos) {
          path.erase(mark, 6);
          const std::string before = changed.contains(path) ? changed[path] : TRY(reading_.read(path));
          const Json object = TRY(only_document(path, before)), patch = TRY(only_document(file.path, text));
          const Result<Json> patched = apply_overlay_patch(object, patch);
          if (!patched) return error_at(file.path, patched.error().message);
          text = json::dump(*patched);
        }
        changed[path] = std::move(text);
      }
    }
    return changed;
  }

  Result<Rendered> from_manifests() {
    const tree::Tree files = tree::mount(reading_.tree, "", tree::Tree::of(TRY(overlaid_files())));
    std::vector<std::string> others{path_from(directory_, "overlays") + "/"};  // with nested bundles and charts
    for (const std::string& nested : TRY(fleet_bundle_directories(files, directory_)))
      if (nested != directory_) others.push_back(nested + "/");
    for (const tree::File& file : files.below(directory_))
      if (file.path.ends_with("/Chart.yaml")) others.push_back(path_from(file.path, "..") + "/");
    std::vector<std::string> manifests;
    Rendered out;
    for (const tree::File& file : files.below(directory_)) {
      const auto holds = [&](const std::string& prefix) { return file.path.starts_with(prefix); };
      if (("/" + file.path).find("/.", directory_.size()) != std::string::npos || file.path == bundle_.file ||
          bundle_.values_files.contains(file.path) || std::ranges::any_of(others, holds))
        continue;
      if (has_manifest_extension(file.path)) manifests.push_back(file.path);
    }
    Reading overlaid(files, cluster_);
    overlaid.known_manifests = reading_.known_manifests;
    TRY(read_manifest_files(overlaid, manifests, out));
    reading_.paths.merge(overlaid.paths);
    reading_.has_encrypted = reading_.has_encrypted || overlaid.has_encrypted;
    return out;
  }

  Reading& reading_;
  const FleetBundle& bundle_;
  const Recipe& recipe_;
  const Cluster& cluster_;
  const std::string directory_;
};

// `namespace` in a fleet.yaml puts all objects there, and so allows none that is cluster-scoped.
Status force_namespace(Rendered& out, const std::string& name, const Cluster& cluster) {
  const Placement placement(out.objects);
  for (size_t i = 0; i < out.objects.size(); ++i) {
    Json& object = out.objects[i];
    object["metadata"]["namespace"] = name;
    placement.place(object, name, cluster);
    const bool bypasses = json::str(object, "kind") == "CustomResourceDefinition" ||
                          !json::find(object, {"metadata", "annotations", "helm.sh/hook"}).is_null();
    if (!object["metadata"].contains("namespace") && !bypasses)
      return error_at(out.origins[i], identity_of(object) +
                                          " is cluster-scoped, which `namespace` in fleet.yaml forbids; use "
                                          "defaultNamespace");
  }
  return {};
}

}  // namespace

Result<Rendered> render_fleet_bundle(Reading& reading, const Recipe& recipe, const Cluster& cluster) {
  const std::string directory = path_from("", recipe.path);
  if (!reading.tree.has_folder(directory)) return Error(Reason::kNotFound, directory + ": there is no such directory");
  const FleetBundle bundle = TRY(FleetBundle::read(reading, directory, recipe.fleet));
  // Until the repository's Application has updated or removed this one, nothing is applied or pruned.
  if (!bundle.deployed || bundle.default_namespace() != recipe.target_namespace ||
      bundle.file != json::str(recipe.fleet, "file"))
    return error_at(path_from(directory, "fleet.yaml"), "its Application has not been updated yet");

  const tree::Tree files = TRY(without_fleet_ignored(reading.tree, directory));
  Reading visible(files, cluster);
  visible.known_manifests = reading.known_manifests;
  Rendered out = TRY(BundleRenderer(visible, bundle, recipe, cluster).render());
  reading.paths.merge(visible.paths);
  reading.has_encrypted = reading.has_encrypted || visible.has_encrypted;
  out.notes.insert(out.notes.begin(), bundle.notes.begin(), bundle.notes.end());
  if (!json::str(bundle.options, "namespace").empty()) TRY(force_namespace(out, recipe.target_namespace, cluster));
  TRY(add_namespace(out, recipe.target_namespace, json::find(bundle.options, "namespaceLabels"),
                    json::find(bundle.options, "namespaceAnnotations")));
  return conclude(reading, std::move(out), recipe.target_namespace, cluster);
}

}  // namespace skerry::render
