#include "delivery/render/flux_root.h"

#include <algorithm>

#include "delivery/render/composition.h"
#include "delivery/render/flux.h"
#include "delivery/render/flux_artifact.h"
#include "delivery/render/flux_options.h"
#include "delivery/render/flux_root_inputs.h"
#include "delivery/render/objects.h"
#include "delivery/render/redaction.h"
#include "lib/json/patch.h"
#include "lib/json/yaml.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

// The root Kustomization may patch itself, which takes a further build.
constexpr int kMaxRootBuilds = 5;

bool is_in_flux_group(const Json& object) {
  return json::str(object, "apiVersion").find(".fluxcd.io/") != std::string::npos;
}

bool is_named_flux_system(const Json& holder, const std::string& default_namespace = "") {
  return json::str(holder, "namespace", default_namespace) == kFluxSystem && json::str(holder, "name") == kFluxSystem;
}

bool is_root_source_kind(const std::string& kind) { return kind == "GitRepository" || kind == "OCIRepository"; }

Json default_root_kustomization() {
  return {{"apiVersion", "kustomize.toolkit.fluxcd.io/v1"},
          {"kind", "Kustomization"},
          {"metadata", {{"namespace", kFluxSystem}, {"name", kFluxSystem}}},
          {"spec", {{"sourceRef", {{"kind", "GitRepository"}, {"name", kFluxSystem}}}}}};
}

// The source and the Kustomization that the Flux Operator would create.
Result<Rendered> objects_of_flux_instance(const Json& instance) {
  const Json& sync = json::find(instance, {"spec", "sync"});
  Json root = default_root_kustomization(), source = root;
  root["spec"].update({{"path", json::str(sync, "path")}, {"interval", "10m"}, {"prune", true}});
  source["apiVersion"] = "source.toolkit.fluxcd.io/v1";
  source["kind"] = json::str(sync, "kind", "GitRepository");
  source["spec"] = {{"url", json::str(sync, "url")}, {"interval", "1m"}, {"ref", Json::object()}};
  Json kustomization = {{"resources", Json::array({"sync.yaml"})}};
  for (const Json& patch : json::list_of(json::find(instance, {"spec", "kustomize"}), "patches"))
    if (patch.contains("target")) kustomization["patches"].push_back(patch);
  const tree::Tree files =
      tree::Tree::of({{"FluxInstance/kustomization.yaml", json::dump_yaml(kustomization)},
                      {"FluxInstance/sync.yaml", json::dump_yaml(source) + "---\n" + json::dump_yaml(root)}});
  return render(files, {.path = "FluxInstance"});
}

std::string ignore_rules_in(const Json& options) {
  const Json& sources = json::list_of(options, "sources");
  return sources.empty() ? "" : json::str(sources.back(), "ignore");
}

struct RootSettings {
  Json kustomization{};                 // null: the repository has none
  std::optional<std::string> ignore{};  // of the source
  bool has_source = false;

  void read(const Json& object, const std::string& path) {
    if (is_flux_root_kustomization(object, path)) kustomization = object;
    if (!is_flux_root_source(object)) return;
    has_source = true;
    ignore.reset();
    if (json::find(object, "spec").contains("ignore")) ignore = json::str(object, {"spec", "ignore"});
  }
};

class RootBuilder {
 public:
  RootBuilder(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster)
      : files_(files), recipe_(recipe), cluster_(cluster) {}

  Result<Rendered> run() {
    TRY(read_initial_settings());
    for (int builds = 0; builds < kMaxRootBuilds; ++builds) {
      const Json used = TRY(options());
      const std::string ignore = ignore_rules();
      Result<Rendered> built = build(used, cluster_);
      TRY(built ? read_settings(*built) : read_settings_without_keys(used, built.error()));
      if (ignore != ignore_rules() || json::find(TRY(options()), "kustomize") != json::find(used, "kustomize"))
        continue;
      if (!built) built = build_with_named_keys(used);
      return finish(TRY(std::move(built)));
    }
    return error_at(identity_of(settings_.kustomization), "its patches change it again in every build");
  }

 private:
  Result<tree::Tree> artifact() const {
    Json filter;
    filter["sources"].push_back({{"filter", true}, {"ignore", ignore_rules()}});
    return flux_artifact(files_, filter);
  }

  // The directory may not build without the settings in gotk-sync.yaml, which `flux bootstrap` also applies first.
  Status read_initial_settings() {
    settings_.ignore = ignore_rules_in(recipe_.flux);
    const tree::Tree files = TRY(artifact());
    path_ = TRY(flux_cluster_directory(files, path_from("", recipe_.path)));
    const std::string file = path_from(path_, std::string(kFluxSyncFile));
    if (const auto documents = parse_documents(file, files_.read(file).value_or("")))
      for (const Document& document : *documents) settings_.read(document.value, recipe_.path);
    return {};
  }

  Status read_settings(const Rendered& built) {
    if (!settings_.has_source) settings_.ignore.reset();
    if (const auto instance = std::ranges::find_if(built.objects, is_flux_instance); instance != built.objects.end()) {
      const Rendered created = TRY(objects_of_flux_instance(*instance));
      for (const Json& object : created.objects) settings_.read(object, recipe_.path);
    }
    for (const Json& object : built.objects) settings_.read(object, recipe_.path);
    return {};
  }

  // The build may have failed for lack of the keys that its own Kustomization names.
  Status read_settings_without_keys(const Json& used, const Error& failure) {
    Cluster keyless = cluster_;
    keyless.keep_encrypted = true;
    const Result<Rendered> built = build(used, keyless);
    if (!built) return built.error();
    return built->has_encrypted ? read_settings(*built) : Status(failure);
  }

  // The live Kustomization reaches the recipe. It counts as a whole if no commit updates it.
  bool uses_live_settings() const {
    if (recipe_.flux.is_null()) return false;
    if (json::boolean(recipe_.flux, "unmanaged") || is_only_created(settings_.kustomization)) return true;
    return settings_.kustomization.is_null() && has_built_ && !json::boolean(recipe_.flux, "fromRepository");
  }

  // The settings that were added in the cluster. Without the mark, they cannot be told from those of the last commit.
  const Json& live_additions() const {
    return json::boolean(recipe_.flux, "fromRepository") ? json::find(recipe_.flux, "additions") : recipe_.flux;
  }

  std::string ignore_rules() const { return settings_.ignore.value_or(ignore_rules_in(live_additions())); }

  Result<Json> options() const {
    if (uses_live_settings()) return recipe_.flux;
    const Json object = settings_.kustomization.is_null() ? default_root_kustomization() : settings_.kustomization;
    api::IgnoredFields reported_by_translation;
    const Json own =
        TRY(flux_kustomization_options(object, {reported_by_translation, json::find(object, "spec"), "spec"}));
    return json::apply_merge_patch(live_additions(), own);
  }

  Result<Rendered> build(const Json& used, const Cluster& cluster) {
    has_built_ = true;
    const tree::Tree filtered = TRY(artifact());
    Reading reading(filtered, cluster);
    Rendered out = TRY(build_for_flux(reading, path_, used, cluster));
    out.files.assign(reading.paths.begin(), reading.paths.end());
    out.has_encrypted = reading.has_encrypted;
    return out;
  }

  Result<Rendered> build_with_named_keys(const Json& used) {
    Cluster with_keys = cluster_;
    with_keys.age_keys += "\n" + TRY(flux_root_keys(settings_.kustomization, cluster_));
    return build(used, with_keys);
  }

  Result<Rendered> post_build(Rendered out, std::vector<std::string>& secrets) const {
    Json used = TRY(options());
    if (!uses_live_settings()) used["substitute"] = TRY(flux_root_variables(used, out.objects, cluster_, secrets));
    TRY(post_build_for_flux(out, used));
    Reading reading(files_, cluster_);
    reading.has_encrypted = out.has_encrypted;
    reading.paths = {out.files.begin(), out.files.end()};
    reading.paths.insert(path_from(path_, std::string(kFluxSyncFile)));
    std::erase_if(reading.paths, [&](const std::string& path) { return !files_.has(path); });
    for (const tree::File& file : files_.files())
      if (file.path.ends_with(".sourceignore")) reading.paths.insert(file.path);
    return conclude(reading, std::move(out), recipe_.target_namespace, cluster_);
  }

  Result<Rendered> finish(Rendered built) const {
    std::vector<std::string> secrets;
    Result<Rendered> out = post_build(std::move(built), secrets);
    if (!out) out.error().message = redact_secrets(out.error().message, secrets);
    return out;
  }

  const tree::Tree& files_;
  const Recipe& recipe_;
  const Cluster& cluster_;
  std::string path_;
  RootSettings settings_;
  bool has_built_ = false;
};

bool follows_flux_root(const Json& object) {
  return is_flux_instance(object) || !flux_root_source_kind(object).empty();
}

bool is_kustomization_path(const std::string& path) {
  return path.ends_with("kustomization.yaml") || path.ends_with("kustomization.yml") || path.ends_with("Kustomization");
}

// After an error in a directory of plain manifests, Flux's build would succeed without the JSON files, and prune them.
bool had_json_manifests(const Recipe& recipe) {
  return std::ranges::none_of(recipe.known_manifests, is_kustomization_path) &&
         std::ranges::any_of(recipe.known_manifests, [](const std::string& path) { return path.ends_with(".json"); });
}

bool mentions_flux(const tree::Tree& files, const std::string& directory) {
  return std::ranges::any_of(files.below(directory), [&](const tree::File& file) {
    if (!file.path.ends_with(".yaml") && !file.path.ends_with(".yml")) return false;
    const std::string text = files.read(file.path).value_or("");
    return text.find(".toolkit.fluxcd.io/v") != std::string::npos ||
           text.find("fluxcd.controlplane.io/v") != std::string::npos;
  });
}

// Only Flux's build applies .sourceignore, finds the keys, and combines the kustomizations of subdirectories.
Result<Rendered> retry_as_flux_root(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster,
                                    const Error& failure) {
  const std::string path = path_from("", recipe.path);
  if (!recipe.variables.is_null() || had_json_manifests(recipe) || files.has(path_from(path, "Chart.yaml")))
    return failure;
  const bool has_kustomizations =
      std::ranges::any_of(files.below(path), [](const tree::File& file) { return is_kustomization_path(file.path); });
  if (!mentions_flux(files, has_kustomizations ? "" : path)) return failure;
  Result<Rendered> out = RootBuilder(files, recipe, cluster).run();
  if (!out) return mentions_flux(files, path) ? out.error() : failure;
  const bool combines = has_kustomizations && kustomization_in(files, path).empty();
  if (std::ranges::any_of(out->objects, follows_flux_root)) return out;
  if (combines && std::ranges::any_of(out->objects, is_in_flux_group)) return out;
  return failure;
}

}  // namespace

bool is_flux_root_kustomization(const Json& object, const std::string& path) {
  return json::str(object, "kind") == "Kustomization" && !flux_root_source_kind(object).empty() &&
         (is_named_flux_system(json::find(object, "metadata")) ||
          path_from("", json::str(object, {"spec", "path"})) == path_from("", path));
}

bool is_flux_root_source(const Json& object) {
  return is_in_flux_group(object) && is_root_source_kind(json::str(object, "kind")) &&
         is_named_flux_system(json::find(object, "metadata"));
}

bool is_flux_instance(const Json& object) {
  return json::str(object, "kind") == "FluxInstance" &&
         json::str(object, "apiVersion").starts_with("fluxcd.controlplane.io/");
}

std::string flux_root_source_kind(const Json& object) {
  if (!is_in_flux_group(object)) return "";
  const Json& spec = json::find(object, "spec");
  Json references = json::list_of(spec, "sources");
  references.push_back(json::find(spec, "sourceRef"));
  references.push_back(json::find(spec, {"chart", "spec", "sourceRef"}));
  for (const Json& reference : references)
    if (is_named_flux_system(reference, json::str(object, {"metadata", "namespace"})) &&
        is_root_source_kind(json::str(reference, "kind")))
      return json::str(reference, "kind");
  return "";
}

bool needs_own_format(const Rendered& rendered) {
  const auto is_json = [](const std::string& origin) { return origin.find(".json:") != std::string::npos; };
  return rendered.format == Format::kHelm || std::ranges::any_of(rendered.origins, is_json);
}

bool is_root_recipe(const Recipe& recipe) {
  if (!recipe.flux.is_null()) return json::boolean(recipe.flux, "cluster") && recipe.format != Format::kHelm;
  return recipe.format == Format::kDetect && json::str(recipe.owner, "namespace") == "kube-system" &&
         json::str(recipe.owner, "name") == "gitops";
}

Result<Rendered> render_root(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster,
                             const std::function<Result<Rendered>()>& render_plainly) {
  if (!is_for_flux(files, recipe)) {
    Result<Rendered> plain = render_plainly();
    if (files.has(path_from("", recipe.path))) return plain;
    if (!plain) return retry_as_flux_root(files, recipe, cluster, plain.error());
    const auto is_root = [&](const Json& object) { return is_flux_root_kustomization(object, recipe.path); };
    const bool gets_root = recipe.variables.is_null() && !needs_own_format(*plain) &&
                           std::ranges::any_of(plain->objects, follows_flux_root);
    if (!gets_root && std::ranges::none_of(plain->objects, is_root)) return plain;
  }
  return RootBuilder(files, recipe, cluster).run();
}

}  // namespace skerry::render
