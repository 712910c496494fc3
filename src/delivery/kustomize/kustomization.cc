#include "delivery/kustomize/kustomization.h"
#include "delivery/kustomize/bad.h"

#include <optional>

#include "delivery/kustomize/fields.h"
#include "delivery/kustomize/helm_charts.h"
#include "delivery/kustomize/node.h"

namespace skerry::kustomize {
namespace {

void warn(Kustomization& k, const char* field, const char* instead, bool experimental = false) {
  if (json::find(k.fields, field).is_null()) return;
  k.warnings.push_back("# Warning: '" + std::string(field) + "' is deprecated. Please use '" + instead + "' instead. " +
                       (experimental ? "[EXPERIMENTAL] " : "") +
                       "Run 'kustomize edit fix' to update your Kustomization automatically.");
}

void move_list(Json& fields, const char* from, const char* to) {
  auto it = fields.find(from);
  if (it == fields.end()) return;
  Json list = json::array_or_empty(json::find(fields, to));
  for (const auto& item : json::array_or_empty(*it)) list.push_back(item);
  fields.erase(from);
  if (!list.empty()) fields[to] = std::move(list);
}

void modernise(Kustomization& k) {
  warn(k, "bases", "resources");
  warn(k, "commonLabels", "labels");
  warn(k, "imageTags", "images");
  warn(k, "patchesJson6902", "patches");
  warn(k, "patchesStrategicMerge", "patches");
  warn(k, "vars", "replacements", true);
  Json& f = k.fields;
  if (json::str(f, "kind").empty()) f["kind"] = "Kustomization";
  if (json::str(f, "apiVersion").empty())
    f["apiVersion"] = f["kind"] == "Component" ? "kustomize.config.k8s.io/v1alpha1" : "kustomize.config.k8s.io/v1beta1";
  move_list(f, "bases", "resources");
  move_list(f, "imageTags", "images");
  convert_legacy_charts(f);
  for (const char* name : {"configMapGenerator", "secretGenerator"}) {
    auto list = f.find(name);
    if (list == f.end() || !list->is_array()) continue;
    for (auto& generator : *list) {
      std::string env = json::str(generator, "env");
      if (env.empty()) continue;
      Json envs = json::array_or_empty(json::find(generator, "envs"));
      envs.push_back(env);
      generator["envs"] = std::move(envs);
      generator.erase("env");
    }
  }
}

bool says_nothing(const Json& fields) {
  for (const auto& [name, value] : fields.items()) {
    // An empty list says something: `resources: []` builds no resources.
    if (name != "kind" && name != "apiVersion" && !value.is_null() && value != "") return false;
  }
  return true;
}

}  // namespace

Result<Kustomization> parse_kustomization(std::string_view text, const std::string& root, const std::string& file) {
  auto nodes = parse_nodes(text, Duplicates::kLastWins);
  if (!nodes) return bad("invalid Kustomization: " + nodes.error().message);
  Kustomization k;
  k.file = file;
  k.fields = nodes->empty() ? Json::object() : to_json_yaml11(nodes->front());
  if (Status checked = normalize_kustomization(k.fields); !checked)
    return bad("invalid Kustomization: " + checked.error().message);
  modernise(k);
  if (says_nothing(k.fields)) return bad("kustomization.yaml is empty");
  std::string kind = json::str(k.fields, "kind");
  std::string errors;
  if (kind != "Kustomization" && kind != "Component") errors += "\nkind should be Kustomization or Component";
  std::string version = kind == "Component" ? "kustomize.config.k8s.io/v1alpha1" : "kustomize.config.k8s.io/v1beta1";
  if (json::str(k.fields, "apiVersion") != version) errors += "\napiVersion for " + kind + " should be " + version;
  if (!errors.empty()) return bad("Failed to read kustomization file under " + root + ":" + errors);
  return k;
}

Result<Kustomization> load_kustomization(const Loader& loader) {
  std::optional<std::string> text;
  std::string file;
  std::optional<Error> unreadable;
  for (const char* name : {"kustomization.yaml", "kustomization.yml", "Kustomization"}) {
    auto content = loader.load(name);
    if (!content) {
      if (content.error().message.find("no such file") == std::string::npos) unreadable = content.error();
      continue;
    }
    if (text) return bad("Found multiple kustomization files under: " + loader.root() + "\n");
    text = std::move(*content);
    file = name;
  }
  if (!text) {
    if (unreadable) return *unreadable;
    return bad("unable to find one of 'kustomization.yaml', 'kustomization.yml' or 'Kustomization' in directory '" +
               loader.root() + "'");
  }
  return parse_kustomization(*text, loader.root(), file);
}

}  // namespace skerry::kustomize
