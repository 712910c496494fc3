#include "delivery/render/rancher_fleet.h"

#include <algorithm>

#include "delivery/helm/text_template.h"
#include "delivery/render/composition.h"
#include "delivery/render/fleet_objects.h"
#include "delivery/render/objects.h"
#include "kube/api/selector.h"
#include "lib/base/strings.h"
#include "lib/tree/missing.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

constexpr size_t kLongestBundleName = 53;  // it is also the name of a Helm release

std::string bundle_slug(const std::string& text) {
  std::string slug;
  for (const char c : helm::normalized_name(text)) {
    if (c != '-' && c != '.') slug += c;
    else if (!slug.ends_with('-')) slug += '-';
  }
  return slug;
}

// The repository's name and the path. A name that had to be changed or shortened ends with a digest.
std::string derived_bundle_name(const std::string& repository, const std::string& directory) {
  std::string plain = directory.empty() ? repository : repository + "/" + directory;
  std::ranges::replace(plain, '/', '-');
  const std::string slug = bundle_slug(plain);
  if (slug == plain && slug.size() <= kLongestBundleName) return slug;
  return bundle_slug(slug.substr(0, kLongestBundleName - 6)) + "-" + tree::digest_of(plain).substr(0, 5);
}

Json skerry_object(const char* kind, const std::string& ns, const std::string& name, Json spec) {
  return {{"apiVersion", "skerry.io/v1"},
          {"kind", kind},
          {"metadata", {{"namespace", ns}, {"name", name}}},
          {"spec", std::move(spec)}};
}

// diff.comparePatches, as spec.ignore.
Json ignore_rules(const Json& options) {
  Json rules = Json::array();
  for (const Json& patch : json::list_of(json::find(options, "diff"), "comparePatches")) {
    Json rule = {{"paths", json::strings(json::find(patch, "jsonPointers"))}};
    for (const Json& operation : json::list_of(patch, "operations"))
      if (json::str(operation, "op") == "remove" && !json::str(operation, "path").empty())
        rule["paths"].push_back(json::str(operation, "path"));
    for (const char* field : {"kind", "name", "namespace"})
      if (!json::str(patch, field).empty()) rule[field] = patch[field];
    if (!rule["paths"].empty()) rules.push_back(std::move(rule));
  }
  return rules;
}

void add_values_references(const FleetBundle& bundle, Json& spec) {
  for (const Json& entry : json::list_of(json::find(bundle.options, "helm"), "valuesFrom"))
    for (const auto& [field, kind] : {std::pair("configMapKeyRef", "ConfigMap"), std::pair("secretKeyRef", "Secret")}) {
      const Json& reference = json::find(entry, field);
      if (!reference.is_object()) continue;
      const std::string given = json::str(reference, "namespace"), key = json::str(reference, "key");
      const std::string ns = given.empty() ? bundle.default_namespace() : given;
      spec["helm"]["valuesFrom"].push_back({{"kind", kind},
                                            {"namespace", ns},
                                            {"name", json::str(reference, "name")},
                                            {"key", key.empty() ? "values.yaml" : key}});
    }
}

class BundleApplications {
 public:
  BundleApplications(Reading& reading, const Recipe& recipe)
      : reading_(reading),
        recipe_(recipe),
        owner_(recipe.owner),
        ns_(json::str(owner_, "namespace")),
        repository_(json::str(recipe.fleet, "repositoryName", json::str(owner_, "name"))) {}

  Result<Rendered> render() {
    Rendered out;
    for (const std::string& directory : TRY(fleet_bundle_directories(reading_.tree, path_from("", recipe_.path))))
      bundles_.push_back(TRY(FleetBundle::read(reading_, directory, recipe_.fleet)));
    for (const FleetBundle& bundle : bundles_) {
      const std::string origin = path_from(bundle.directory, "fleet.yaml"), name = application_name(bundle);
      if (!bundle.deployed) {
        out.notes.push_back(origin + ": the bundle is not for this cluster");
        continue;
      }
      Json spec = TRY(application_spec(bundle));
      if (const Json chart = bundle.remote_chart(reading_.tree); !chart.is_null()) {
        const std::string url = json::str(chart, "url");
        if (!url.starts_with("http") && !url.starts_with("oci://"))
          return error_at(origin, "helm.chart: " + url + " is not supported, only http, https and oci URLs are");
        // A Source for each version: the Application then never has a chart that its spec did not ask for.
        const std::string source = name + "-" + tree::digest_of(json::dump(chart)).substr(0, 8);
        Json source_spec = {{"chart", chart}, {"interval", "1h"}};
        if (const std::string secret = json::str(recipe_.fleet, "helmSecretName"); !secret.empty())
          source_spec["secretRef"]["name"] = secret;
        Json object = skerry_object("Source", ns_, source, std::move(source_spec));
        object["metadata"]["annotations"]["skerry.io/health"] = "ignore";  // the bundle reports it
        TRY(add_object({std::move(object), origin}, out));
        spec["include"].push_back({{"source", source}, {"at", kFleetChartDirectory}});
        spec["fleet"]["chart"] = chart;
      }
      TRY(add_object({skerry_object("Application", ns_, name, std::move(spec)), origin}, out));
    }
    return out;
  }

 private:
  std::string bundle_name(const FleetBundle& bundle) const {
    const std::string name = json::str(bundle.options, "name");
    return name.empty() ? derived_bundle_name(repository_, bundle.directory) : name;
  }

  std::string application_name(const FleetBundle& bundle) const {
    const std::string name = bundle_name(bundle);
    return name == json::str(owner_, "name") ? name + "-bundle" : name;
  }

  // A name in dependsOn starts with that of the GitRepo, which is not in the repository. So the path decides.
  std::string dependency_named(const std::string& name) const {
    const FleetBundle* best = nullptr;
    for (const FleetBundle& other : bundles_) {
      if (bundle_name(other) == name) return application_name(other);
      if (name.ends_with("-" + bundle_slug(other.directory)) &&
          (!best || other.directory.size() > best->directory.size()))
        best = &other;
    }
    return best ? application_name(*best) : name;
  }

  Result<std::set<std::string>> dependencies(const FleetBundle& bundle) const {
    std::set<std::string> names;
    for (const Json& dependency : json::list_of(bundle.options, "dependsOn")) {
      if (!json::str(dependency, "name").empty()) names.insert(dependency_named(json::str(dependency, "name")));
      if (!dependency.contains("selector")) continue;
      const api::LabelSelector selector = TRY(api::LabelSelector::from_json(dependency["selector"]));
      bool found = false;
      for (const FleetBundle& other : bundles_) {
        if (&other == &bundle || !other.deployed || !selector.matches_json(json::find(other.options, "labels")))
          continue;
        names.insert(application_name(other));
        found = true;
      }
      if (!found) return error_at(bundle.file, "dependsOn: no bundle of this repository has " + selector.to_string());
    }
    return names;
  }

  Result<Json> application_spec(const FleetBundle& bundle) const {
    const Json &options = bundle.options, &helm = json::find(options, "helm");
    Json spec = json::object_or_empty(json::find(owner_, "spec"));
    spec["path"] = bundle.directory;
    spec["fleet"] = json::object_or_empty(recipe_.fleet);
    spec["fleet"]["bundle"] = true;
    spec["fleet"]["file"] = bundle.file;
    spec["targetNamespace"] = bundle.default_namespace();
    spec["createNamespace"] = true;
    const std::string release = json::str(helm, "releaseName");
    spec["helm"]["releaseName"] = release.empty() ? bundle_name(bundle) : release;
    spec["drift"] = json::boolean(options, {"correctDrift", "enabled"}) ? "Repair" : "Report";
    spec["rollback"] = json::boolean(helm, "atomic");
    if (const int64_t timeout = json::integer(helm, "timeoutSeconds"); timeout > 0)
      spec["timeout"] = std::to_string(std::min<int64_t>(timeout, 99999)) + "s";
    if (json::boolean(options, "paused")) spec["manual"] = true;
    if (json::boolean(options, "keepResources")) spec["deletionPolicy"] = "Orphan";
    if (const std::string account = json::str(options, "serviceAccount"); !account.empty())
      spec["serviceAccountName"] = account;
    add_values_references(bundle, spec);
    if (Json rules = ignore_rules(options); !rules.empty()) spec["ignore"] = rules;
    if (const auto names = TRY(dependencies(bundle)); !names.empty()) spec["dependsOn"] = names;
    return spec;
  }

  Reading& reading_;
  const Recipe& recipe_;
  const Json& owner_;
  const std::string ns_, repository_;
  std::vector<FleetBundle> bundles_;
};

}  // namespace

Result<bool> is_rancher_fleet(const tree::Tree& files, const Recipe& recipe) {
  if (!recipe.fleet.is_null()) return true;
  // Who gives values or variables, as a hub does, means the chart or the manifests themselves.
  if (recipe.owner.is_null() || recipe.format != Format::kDetect || !recipe.variables.is_null() ||
      !recipe.values.empty() || !recipe.values_files.empty())
    return false;
  const std::string directory = path_from("", recipe.path);
  // A chart or kustomization at the path is not affected by bundles below it.
  const bool is_whole = files.has(path_from(directory, "Chart.yaml")) || !kustomization_in(files, directory).empty();
  if (is_whole && !files.has(path_from(directory, "fleet.yaml")) && !files.has(path_from(directory, "fleet.yml")))
    return false;
  // What was last rendered as a chart or kustomization stays one: as a bundle it would change its name and namespace.
  for (const std::string& file : {path_from(directory, "Chart.yaml"), kustomization_in(files, directory)})
    if (std::ranges::count(recipe.known_manifests, file) > 0) return false;
  return has_fleet_bundles(files, directory);
}

Result<Rendered> render_rancher_fleet(Reading& reading, const Recipe& recipe, const Cluster& cluster) {
  TRY(tree::require_directory(reading.tree, recipe.path));
  if (json::boolean(recipe.fleet, "bundle")) return render_fleet_bundle(reading, recipe, cluster);
  if (const std::string path = path_from("", recipe.path); !reading.tree.has_folder(path))
    return Error(Reason::kNotFound, path + ": there is no such directory");
  return conclude(reading, TRY(BundleApplications(reading, recipe).render()), recipe.target_namespace, cluster);
}

}  // namespace skerry::render
