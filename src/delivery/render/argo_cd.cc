#include "delivery/render/argo_cd.h"

#include <algorithm>

#include "delivery/render/application_set.h"
#include "delivery/render/composition.h"
#include "delivery/render/glob.h"
#include "delivery/render/manifests.h"
#include "delivery/render/objects.h"
#include "lib/base/strings.h"
#include "lib/json/patch.h"
#include "lib/tree/missing.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

// "old=new:tag", "name:tag" or "name@digest", as `kustomize edit set image` takes it.
Json image_override(const std::string& text) {
  const size_t equals = text.find('=');
  std::string name = text.substr(equals + 1);
  Json image;
  if (const size_t at = name.find('@'); at != name.npos) {
    image["digest"] = name.substr(at + 1);
    name.resize(at);
  }
  if (const size_t colon = name.rfind(':'); colon != name.npos && name.find('/', colon) == name.npos) {
    image["newTag"] = name.substr(colon + 1);
    name.resize(colon);
  }
  image["name"] = equals == text.npos ? name : text.substr(0, equals);
  if (equals != text.npos) image["newName"] = name;
  return image;
}

void set_named_entry(Json& list, Json entry) {
  if (!list.is_array()) list = Json::array();
  const auto old =
      std::ranges::find(list, json::str(entry, "name"), [](const Json& e) { return json::str(e, "name"); });
  if (old == list.end()) list.push_back(std::move(entry));
  else *old = std::move(entry);
}

void append_entry(Json& list, const Json& entry) {
  if (!list.is_array()) list = Json::array();
  if (std::find(list.begin(), list.end(), entry) == list.end()) list.push_back(entry);
}

// Argo CD does not tell an installation from an upgrade: it runs the hooks of both at every sync.
void map_helm_hooks(Json& object) {
  const Json& annotations = json::find(object, {"metadata", "annotations"});
  if (annotations.contains("argocd.argoproj.io/hook")) return;
  constexpr std::pair<std::string_view, const char*> kPhases[] = {
      {"pre-install", "PreSync"},   {"pre-upgrade", "PreSync"},  {"post-install", "PostSync"},
      {"post-upgrade", "PostSync"}, {"pre-delete", "PreDelete"}, {"post-delete", "PostDelete"}};
  const std::string hooks = json::str(annotations, "helm.sh/hook");
  std::set<std::string> phases;
  for (const std::string_view hook : split(hooks, ','))
    for (const auto& [name, phase] : kPhases)
      if (trim(hook) == name) phases.insert(phase);
  if (!phases.empty())
    object["metadata"]["annotations"]["argocd.argoproj.io/hook"] = join({phases.begin(), phases.end()}, ",");
}

// The options of the Application that Skerry reads from each object.
void inherit_sync_options(Json& object, const std::vector<std::string>& options) {
  constexpr char kKey[] = "argocd.argoproj.io/sync-options";
  if (const Json& all = json::find(object, {"metadata", "annotations"}); !all.is_null() && !all.is_object()) return;
  for (const std::string& option : options) {
    const std::string name = option.substr(0, option.find('=') + 1);
    const std::string own = json::str(object, {"metadata", "annotations", kKey});
    const bool per_object =
        name == "SkipDryRunOnMissingResource=" || name == "Force=" || name == "Prune=" || name == "Delete=";
    if (per_object && own.find(name) == own.npos)
      object["metadata"]["annotations"][kKey] = own + (own.empty() ? "" : ",") + option;
  }
}

// One entry of an Application's sources.
class ArgoSource {
 public:
  ArgoSource(Reading& reading, const Recipe& recipe, const Cluster& cluster, const Json& source)
      : reading_(reading),
        recipe_(recipe),
        cluster_(cluster),
        source_(source),
        name_(json::str(recipe.argo_cd, "name")),
        root_(json::str(source, "root")),
        path_(path_from(root_, json::str(source, "chart").empty() ? json::str(source, "path") : "")) {}

  Result<Rendered> render() {
    TRY(tree::require_path(reading_.tree, path_));
    if (!reading_.tree.has_folder(path_))
      return Error(Reason::kNotFound, json::str(source_, "path") + ": there is no such directory");
    if (path_ == root_ && json::str(source_, "repoURL").starts_with("oci://")) path_ = top_of_artifact();
    for (const std::string& name : {std::string(".argocd-source.yaml"), ".argocd-source-" + name_ + ".yaml"})
      if (const std::string file = path_from(path_, name); reading_.tree.has(file))
        source_ = json::apply_merge_patch(source_, TRY(reading_.read_values(file)));
    if (source_.contains("plugin"))
      return error_at("source.plugin", "the config management plugin " +
                                           in_quotes(json::str(source_, {"plugin", "name"})) + " is not supported");
    if (!json::find(source_, "helm").empty()) return chart();
    if (!json::find(source_, "kustomize").empty()) return kustomization();
    const Json& options = json::find(source_, "directory");
    if (json::boolean(options, "recurse") || !(json::str(options, "include") + json::str(options, "exclude")).empty())
      return directory();
    if (!kustomization_in(reading_.tree, path_).empty()) return kustomization();
    return reading_.tree.has(path_from(path_, "Chart.yaml")) ? chart() : directory();
  }

 private:
  // A packed chart has all its files in one directory, which Argo CD takes for the top.
  std::string top_of_artifact() const {
    std::set<std::string> entries;
    for (const tree::File& file : reading_.tree.below(root_)) {
      const std::string name = file.path.substr(root_.empty() ? 0 : root_.size() + 1);
      if (!name.starts_with(kArgoSourcesDirectory)) entries.insert(path_from(root_, name.substr(0, name.find('/'))));
    }
    return entries.size() == 1 && reading_.tree.has(*entries.begin() + "/Chart.yaml") ? *entries.begin() : root_;
  }

  Result<std::string> with_build_environment(std::string text) const {
    const std::pair<std::string, std::string> variables[] = {
        {"ARGOCD_APP_NAMESPACE", recipe_.target_namespace},
        {"ARGOCD_APP_NAME", name_},
        {"ARGOCD_APP_PROJECT_NAME", json::str(recipe_.argo_cd, {"project", "name"})},
        {"ARGOCD_APP_SOURCE_PATH", json::str(source_, "path")},
        {"ARGOCD_APP_SOURCE_REPO_URL", json::str(source_, "repoURL")},
        {"ARGOCD_APP_SOURCE_TARGET_REVISION", json::str(source_, "targetRevision")}};
    for (const auto& [name, value] : variables)
      for (const std::string& form : {"${" + name + "}", "$" + name})
        for (size_t at = 0; (at = text.find(form, at)) != text.npos; at += value.size())
          text.replace(at, form.size(), value);
    if (text.find("$ARGOCD_") != text.npos || text.find("${ARGOCD_") != text.npos)
      return error_at(text, "this variable of Argo CD's build environment is not supported");
    return text;
  }

  // From the chart, from the top of its repository ("/a.yaml"), or from that of another source ("$values/a.yaml").
  Result<std::string> file_path(const std::string& given) const {
    const std::string name = TRY(with_build_environment(given));
    if (name.find("://") != name.npos) return error_at(name, "a values file at a URL is not supported");
    if (!name.starts_with('$')) return path_from(name.starts_with('/') ? root_ : path_, name);
    const size_t slash = std::min(name.find('/'), name.size());
    for (const Json& other : json::list_of(recipe_.argo_cd, "sources"))
      if ("$" + json::str(other, "ref") == name.substr(0, slash))
        return path_from(json::str(other, "root"), name.substr(slash));
    return error_at(name, "no source has this ref");
  }

  // A pattern stands for its matches in lexical order, except for those that are named elsewhere in the list.
  Result<std::vector<std::string>> values_files(const Json& options) {
    std::vector<std::string> named, paths;
    for (const std::string& name : json::strings(json::find(options, "valueFiles")))
      named.push_back(TRY(file_path(name)));
    const bool optional = json::boolean(options, "ignoreMissingValueFiles");
    std::set<std::string> taken(named.begin(), named.end());
    for (const std::string& path : named) {
      TRY(tree::require_matches(reading_.tree, path));
      if (!is_values_pattern(path) || reading_.tree.has(path)) {
        reading_.paths.insert(path);  // also a missing one: it counts when it appears
        if (reading_.tree.has(path) || !optional) paths.push_back(path);
        continue;
      }
      std::string pattern = path;
      for (size_t at = 0; (at = pattern.find("**/", at)) != pattern.npos; at += 6) pattern.replace(at, 3, "{,**/}");
      const Glob glob(pattern, Glob::kWithinSegment);
      std::vector<std::string> matches;
      for (const tree::File& file : reading_.tree.files())
        if (file.path.starts_with(kArgoSourcesDirectory) == path.starts_with(kArgoSourcesDirectory) &&
            glob.matches(file.path))
          matches.push_back(file.path);
      if (matches.empty() && !optional) return error_at(path, "no values file matches this pattern");
      // A directory's own files come before those below it.
      std::ranges::stable_sort(matches, {}, [](const std::string& match) {
        return split(std::string_view(match).substr(0, match.rfind('/') + 1), '/');
      });
      for (std::string& match : matches)
        if (taken.insert(match).second) paths.push_back(std::move(match));
    }
    return paths;
  }

  Result<Json> values(const Json& options, Recipe& release) {
    Json out = Json::object();
    const std::vector<std::string> paths = TRY(values_files(options));
    for (const std::string& path : paths) {
      const Json file_values = TRY(reading_.read_values(path));
      TRY(add_values(out, file_values, path, Json()));
    }
    const Result<Json> inline_values = options.contains("valuesObject")
                                           ? Result<Json>(options["valuesObject"])
                                           : helm::parse_values(json::str(options, "values"));
    if (!inline_values) return error_at("helm.values", inline_values.error().message);
    TRY(add_values(out, *inline_values, "helm.values", Json()));
    for (const Json& parameter : json::list_of(options, "parameters")) {
      const std::string name = json::str(parameter, "name");
      Json value = helm::parse_set_value(TRY(with_build_environment(json::str(parameter, "value"))),
                                         json::boolean(parameter, "forceString"));
      if (value.is_number_integer()) release.integer_values.push_back(name);
      TRY(helm::set_value(out, name, std::move(value)));
    }
    for (const Json& parameter : json::list_of(options, "fileParameters")) {
      const std::string path = TRY(file_path(json::str(parameter, "path")));
      const std::string content = TRY(reading_.read(path));
      TRY(helm::set_value(out, json::str(parameter, "name"), content));
    }
    return out;
  }

  // `options`: of Helm or of kustomize.
  Cluster cluster_with(const Json& options) const {
    Cluster cluster = cluster_;
    cluster.kube_version = json::str(options, "kubeVersion", cluster.kube_version);
    for (const std::string& version : json::strings(json::find(options, "apiVersions")))
      cluster.api_versions.push_back(version);
    return cluster;
  }

  // As `helm template`: always a first installation, and `lookup` finds nothing.
  Result<Rendered> chart() {
    const Json& options = json::find(source_, "helm");
    const Original original = TRY(read_original(reading_, path_, Format::kHelm));
    if (!original.chart) return error_at(path_, "there is no Chart.yaml");
    Recipe release;
    release.target_namespace = json::str(options, "namespace", recipe_.target_namespace);
    release.release_name = json::str(options, "releaseName").empty() ? name_ : json::str(options, "releaseName");
    Cluster cluster = cluster_with(options);
    cluster.lookup = nullptr;
    cluster.release_revision = 1;
    Json all_values = TRY(values(options, release));
    Rendered out = TRY(render_chart(*original.chart, release, std::move(all_values), cluster,
                                    !json::boolean(options, "skipSchemaValidation")));
    const auto skipped = static_cast<ptrdiff_t>(json::boolean(options, "skipCrds") ? out.definitions : 0);
    out.objects.erase(out.objects.begin(), out.objects.begin() + skipped);
    out.origins.erase(out.origins.begin(), out.origins.begin() + skipped);
    out.definitions -= static_cast<size_t>(skipped);
    return out;
  }

  // The options change the kustomization itself, as `kustomize edit` does.
  Result<Rendered> kustomization() {
    const Json& options = json::find(source_, "kustomize");
    const std::string path = kustomization_in(reading_.tree, path_);
    if (options.empty() || path.empty()) return TRY(read_original(reading_, path_, Format::kKustomize)).content;
    Json file = TRY(reading_.read_values(path));
    for (const char* field : {"namePrefix", "nameSuffix", "namespace"})
      if (!json::str(options, field).empty()) file[field] = options[field];
    for (const std::string& image : json::strings(json::find(options, "images")))
      set_named_entry(file["images"], image_override(TRY(with_build_environment(image))));
    for (Json replicas : json::list_of(options, "replicas")) {
      if (const auto count = parse_int(json::str(replicas, "count"))) replicas["count"] = *count;
      set_named_entry(file["replicas"], std::move(replicas));
    }
    Json labels = json::object_or_empty(json::find(options, "commonLabels"));
    for (Json& value : labels)
      if (value.is_string()) value = TRY(with_build_environment(value.get<std::string>()));
    if (!labels.empty() && json::boolean(options, "labelWithoutSelector"))
      append_entry(file["labels"],
                   {{"pairs", labels}, {"includeTemplates", json::boolean(options, "labelIncludeTemplates")}});
    else if (!labels.empty()) file["commonLabels"] = json::apply_merge_patch(file["commonLabels"], labels);
    Json annotations = json::object_or_empty(json::find(options, "commonAnnotations"));
    for (Json& value : annotations)
      if (value.is_string() && json::boolean(options, "commonAnnotationsEnvsubst"))
        value = TRY(with_build_environment(value.get<std::string>()));
    if (!annotations.empty())
      file["commonAnnotations"] = json::apply_merge_patch(file["commonAnnotations"], annotations);
    for (const Json& patch : json::list_of(options, "patches")) append_entry(file["patches"], patch);
    for (const std::string& component : json::strings(json::find(options, "components"))) {
      TRY(tree::require_path(reading_.tree, path_from(path_, component)));
      if (!json::boolean(options, "ignoreMissingComponents") || reading_.tree.has_folder(path_from(path_, component)))
        append_entry(file["components"], component);
    }
    return build_with_files(reading_, path_, {{path, json::dump(file)}}, cluster_with(options));
  }

  Result<Rendered> directory() {
    const Json& options = json::find(source_, "directory");
    const std::string included = json::str(options, "include");
    const Glob include(included.empty() ? "*" : included, Glob::kAcrossSlashes),
        exclude(json::str(options, "exclude"), Glob::kAcrossSlashes);
    std::vector<std::string> manifests;
    for (const tree::File& file : reading_.tree.below(path_)) {
      const std::string name = file.path.substr(path_.empty() ? 0 : path_.size() + 1);
      if (tree::is_placeholder(name) && !name.starts_with(kArgoSourcesDirectory) && !exclude.matches(name)) {
        // It may stand for a symbolic link to one manifest.
        const std::string missing = path_from(name, "..");
        if (json::boolean(options, "recurse") || (has_manifest_extension(missing) && missing.find('/') == name.npos))
          TRY(tree::require_path(reading_.tree, file.path));
      }
      if (name.find('/') != name.npos && !json::boolean(options, "recurse")) continue;
      if (name.starts_with(kArgoSourcesDirectory) || !include.matches(name) || exclude.matches(name)) continue;
      if (name.ends_with(".jsonnet")) return error_at(file.path, "Jsonnet is not supported");
      if (!has_manifest_extension(name) || name.starts_with(".argocd-source")) continue;
      const std::string text = TRY(reading_.tree.read(file.path));
      if (text.find("+argocd:skip-file-rendering") == text.npos) manifests.push_back(file.path);
    }
    Rendered out;
    TRY(read_manifest_files(reading_, manifests, out));
    if (out.objects.empty())  // Argo CD may have found a plugin for it
      for (const tree::File& file : reading_.tree.below(path_))
        if (const std::string_view tool = generator_of(file.path);
            !tool.empty() && file.path.find('/', path_.size() + 1) == file.path.npos)
          return error_at(file.path, std::string(tool) + " is not supported");
    return out;
  }

  Reading& reading_;
  const Recipe& recipe_;
  const Cluster& cluster_;
  Json source_;
  const std::string name_, root_;
  std::string path_;
};

}  // namespace

Result<Rendered> render_argo_cd(Reading& reading, const Recipe& recipe, const Cluster& cluster) {
  const Json& options = recipe.argo_cd;
  Rendered out;
  if (options.contains("applicationSet")) {
    for (Json& application : TRY(generate_applications(reading, options)))
      TRY(add_object({std::move(application), "the template"}, out));
    return conclude(reading, std::move(out), recipe.target_namespace, cluster);
  }
  for (const Json& source : json::list_of(options, "sources")) {
    const bool only_values = source.contains("ref") && (json::str(source, "path") + json::str(source, "chart")).empty();
    if (!only_values) TRY(append(out, TRY(ArgoSource(reading, recipe, cluster, source).render())));
  }
  const std::vector<std::string> sync_options = json::strings(json::find(options, "syncOptions"));
  for (Json& object : out.objects) {
    map_helm_hooks(object);
    inherit_sync_options(object, sync_options);
  }
  const Json& metadata = json::find(options, "managedNamespaceMetadata");
  TRY(add_namespace(out, recipe.target_namespace, json::find(metadata, "labels"), json::find(metadata, "annotations")));
  return conclude(reading, std::move(out), recipe.target_namespace, cluster, true);
}

}  // namespace skerry::render
