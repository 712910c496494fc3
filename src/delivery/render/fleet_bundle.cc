#include "delivery/render/fleet_bundle.h"

#include <algorithm>

#include "delivery/helm/text_template.h"
#include "delivery/render/composition.h"
#include "delivery/render/objects.h"
#include "kube/api/selector.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

bool is_hidden_below(const std::string& directory, const std::string& path) {
  return ("/" + path).find("/.", directory.empty() ? 0 : directory.size() + 1) != path.npos;
}

// A manifest that happens to have the name is none, nor is a hub's file. A malformed file is judged by its lines.
Result<bool> is_fleet_file(const tree::Tree& files, const std::string& path) {
  if (!("/" + path).ends_with("/fleet.yaml") && !("/" + path).ends_with("/fleet.yml")) return false;
  if (!files.has(path)) return false;
  const std::string text = TRY(files.read(path));
  const auto documents = parse_documents(path, text);
  for (const std::string key : {"applications", "apiVersion"})
    if (documents ? !documents->empty() && documents->front().value.contains(key)
                  : ("\n" + text).find("\n" + key + ":") != std::string::npos)
      return false;
  return true;
}

Json fleet_cluster(const Json& given) {
  const std::string name = json::str(given, "clusterName", "local");
  Json labels = {
      {"name", name}, {"management.cattle.io/cluster-name", name}, {"management.cattle.io/cluster-display-name", name}};
  labels.update(json::object_or_empty(json::find(given, "clusterLabels")));
  return {{"ClusterName", name},
          {"ClusterNamespace", name == "local" ? "fleet-local" : "fleet-default"},
          {"ClusterLabels", labels},
          {"ClusterAnnotations", json::object_or_empty(json::find(given, "clusterAnnotations"))},
          {"ClusterValues", json::object_or_empty(json::find(given, "templateValues"))}};
}

// All criteria that the target has must hold, and it must have one.
Result<bool> targets_cluster(const Json& target, const Json& given, std::vector<std::string>& notes) {
  const Json cluster = fleet_cluster(given);
  const std::string name = json::str(target, "clusterName"), group = json::str(target, "clusterGroup");
  const Json& selector = json::find(target, "clusterSelector");
  if (!json::find(target, "clusterGroupSelector").empty()) {
    notes.emplace_back("clusterGroupSelector is not supported and matches no cluster");
    return false;
  }
  if (!name.empty() && name != json::str(cluster, "ClusterName")) return false;
  if (!group.empty() && group != "default" &&
      std::ranges::count(json::strings(json::find(given, "clusterGroups")), group) == 0)
    return false;
  if (selector.is_null())
    return !name.empty() || !group.empty() || json::find(target, "clusterGroupSelector").is_object();
  return TRY(api::LabelSelector::from_json(selector)).matches_json(cluster["ClusterLabels"]);
}

// Unlike in Helm, the files win over the values beside them.
Status add_values_files(Reading& reading, const std::string& directory, Json& options) {
  for (const std::string& name : json::strings(json::find(options, {"helm", "valuesFiles"}))) {
    Json& values = options["helm"]["values"];
    if (!values.is_object()) values = Json::object();
    TRY(add_values(values, TRY(reading.read_values(path_from(directory, name))), name, Json()));
  }
  return {};
}

// Empty values override nothing, and lists are appended.
void customize(Json& options, const Json& target) {
  if (!options.is_object()) options = Json::object();
  for (const auto& [key, value] : target.items()) {
    if (value.empty() || value == "" || value == false) continue;
    Json& old = options[key];
    if (key == "values" && old.is_object()) helm::merge_values(old, value);
    else if (value.is_object() && key != "values" && key != "correctDrift") customize(old, value);
    else if (value.is_array() && old.is_array()) old.insert(old.end(), value.begin(), value.end());
    else old = value;
  }
}

// Fleet's templates stand between "${" and "}".
Result<std::string> expand_fleet_template(const std::string& text, const Json& cluster) {
  std::string go;
  for (size_t at = 0; at < text.size();) {
    if (text.compare(at, 2, "${") != 0) {
      go += text[at] == '{' ? "{{`{`}}" : text.substr(at, 1);
      ++at;
      continue;
    }
    size_t end = at + 2;
    for (char quote = 0; end < text.size() && (quote != 0 || text[end] != '}'); ++end) {
      if (quote == '"' && text[end] == '\\') ++end;
      else if (text[end] == quote) quote = 0;
      else if (quote == 0 && (text[end] == '"' || text[end] == '`')) quote = text[end];
    }
    go += "{{" + text.substr(at + 2, end - at - 2) + (end < text.size() ? "}}" : "");
    at = end + 1;
  }
  return helm::expand_template(go, cluster, true);
}

Status expand_cluster_values(Json& value, const Json& cluster, bool templates) {
  constexpr std::string_view kLabel = "global.fleet.clusterLabels.";
  if (value.is_structured())
    for (Json& member : value) TRY(expand_cluster_values(member, cluster, templates));
  if (!value.is_string()) return {};
  const std::string text = value.get<std::string>();
  if (text.starts_with(kLabel)) {
    value = json::str(cluster, {"ClusterLabels", std::string_view(text).substr(kLabel.size())});
  } else if (templates && text.find("${") != text.npos) {
    const std::string expanded = TRY(expand_fleet_template(text, cluster));
    // Fleet expands the values as YAML text, so that a template can give a number or a list.
    const bool plain = text.starts_with("${") && text.find('\n') == text.npos && text.find(": ") == text.npos;
    value = plain ? json::parse_yaml(expanded).value_or(Json(expanded)) : Json(expanded);
  }
  return {};
}

Status expand_helm_values(Json& helm, const Json& cluster) {
  const bool templates = !json::boolean(helm, "disablePreProcess");
  Json values = json::object_or_empty(json::find(helm, "values"));
  TRY(expand_cluster_values(values, cluster, templates));
  for (const auto& [key, text] : json::object_or_empty(json::find(helm, "templateValues")).items())
    if (templates && text.is_string())
      values[key] = TRY(json::parse_yaml(TRY(expand_fleet_template(text.get<std::string>(), cluster))));
  helm["values"] = std::move(values);
  return {};
}

Status resolve_bundle(Reading& reading, const Json& cluster, FleetBundle& bundle) {
  Json& options = bundle.options;
  Json targets = json::list_of(options, "targets");
  for (const Json& target : json::list_of(options, "targetCustomizations")) targets.push_back(target);
  const auto note_values_files = [&](const Json& holder) {
    for (const std::string& name : json::strings(json::find(holder, {"helm", "valuesFiles"})))
      bundle.values_files.insert(path_from(bundle.directory, name));
  };
  note_values_files(options);
  std::ranges::for_each(targets, note_values_files);
  TRY(add_values_files(reading, bundle.directory, options));

  if (options.contains("overrideTargets")) bundle.deployed = false;
  for (const Json& target : json::list_of(options, "overrideTargets"))
    if (TRY(targets_cluster(target, cluster, bundle.notes))) bundle.deployed = true;
  const bool all_matches = json::str(options, "targetCustomizationMode") == "AllMatches";
  for (Json& target : targets) {
    if (!TRY(targets_cluster(target, cluster, bundle.notes))) continue;
    if (json::boolean(target, "doNotDeploy")) bundle.deployed = false;
    TRY(add_values_files(reading, bundle.directory, target));
    target.erase("name");
    customize(options, target);
    if (!all_matches) break;
  }
  for (const char* field : {"imageScans", "rolloutStrategy", "ignore", "downstreamResources", "deleteNamespace"})
    if (const Json& value = json::find(options, field); !value.empty() && value != false)
      bundle.notes.push_back(std::string(field) + " is not supported and has no effect");
  if (bundle.deployed && json::find(options, "helm").is_object())
    TRY(expand_helm_values(options["helm"], fleet_cluster(cluster)));
  return {};
}

}  // namespace

Result<bool> has_fleet_bundles(const tree::Tree& files, const std::string& directory) {
  for (const tree::File& file : files.below(directory))
    if (!is_hidden_below(directory, file.path) && TRY(is_fleet_file(files, file.path))) return true;
  return false;
}

Result<std::vector<std::string>> fleet_bundle_directories(const tree::Tree& files, const std::string& directory) {
  std::set<std::string> found;
  for (const tree::File& file : files.below(directory))
    if (!is_hidden_below(directory, file.path) && TRY(is_fleet_file(files, file.path)))
      found.insert(path_from(file.path, ".."));
  const auto is_loose = [&](const tree::File& file) {
    return (file.path.ends_with(".yaml") || file.path.ends_with(".yml")) && !is_hidden_below(directory, file.path) &&
           std::ranges::none_of(found, [&](const std::string& other) { return file.path.starts_with(other + "/"); });
  };
  if (std::ranges::any_of(files.below(directory), is_loose)) found.insert(directory);
  return std::vector<std::string>(found.begin(), found.end());
}

Result<FleetBundle> FleetBundle::read(Reading& reading, const std::string& directory, const Json& cluster) {
  FleetBundle bundle{.directory = directory, .options = Json::object()};
  for (const char* name : {"fleet.yml", "fleet.yaml"})
    if (const std::string path = path_from(directory, name); TRY(is_fleet_file(reading.tree, path))) bundle.file = path;
  if (bundle.file.empty()) return bundle;
  bundle.options = TRY(reading.read_values(bundle.file));
  if (const Status resolved = resolve_bundle(reading, cluster, bundle); !resolved)
    return error_at(bundle.file, resolved.error().message);
  for (std::string& note : bundle.notes) note.insert(0, bundle.file + ": ");
  return bundle;
}

std::string FleetBundle::default_namespace() const {
  for (const char* field : {"namespace", "defaultNamespace"})
    if (std::string name = json::str(options, field); !name.empty()) return name;
  return "default";
}

Json FleetBundle::remote_chart(const tree::Tree& files) const {
  const Json& helm = json::find(options, "helm");
  const std::string chart = json::str(helm, "chart"), repository = json::str(helm, "repo");
  if (repository.empty() && (chart.find("://") == chart.npos || files.has_folder(path_from(directory, chart))))
    return nullptr;
  Json origin = {{"url", repository.empty() ? chart : repository}};
  if (!repository.empty() && !chart.empty()) origin["name"] = chart;
  if (!json::str(helm, "version").empty()) origin["version"] = helm["version"];
  else if (json::find(helm, "version").is_number()) origin["version"] = json::dump(helm["version"]);
  return origin;
}

}  // namespace skerry::render
