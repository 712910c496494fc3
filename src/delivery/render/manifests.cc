#include "delivery/render/manifests.h"

#include <algorithm>

#include "delivery/render/objects.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

std::string_view file_name_of(std::string_view path) { return path.substr(path.rfind('/') + 1); }

// These have apiVersion and kind, but only a tool on the developer's computer reads them.
bool is_tool_configuration(const Json& document) {
  const std::string api_version = json::str(document, "apiVersion");
  for (const char* group : {"skaffold/", "kind.x-k8s.io/", "k3d.io/", "backstage.io/", "scaffolder.backstage.io/",
                            "eksctl.io/", "kpt.dev/", "ctlptl.dev/", "tanka.dev/"})
    if (api_version.starts_with(group)) return true;
  return false;
}

// Also an object with a missing or misspelled field. One such field alone is common in values and CI files.
bool resembles_object(const Json& document) {
  if (document.is_array()) return std::ranges::any_of(document, resembles_object);
  if (!document.is_object() || is_tool_configuration(document)) return false;
  size_t head = 0, body = 0;
  for (const auto& [name, value] : document.items()) {
    const std::string key = to_lower(name);
    head += key == "apiversion" || key == "kind" || key == "metadata";
    body += key == "spec" || key == "data" || key == "stringdata" || key == "items";
  }
  return head >= 2 || (head == 1 && (body > 0 || document.size() == 1));
}

// For a file that cannot be parsed: JSON with comments, YAML with a tool's own tags or templates.
bool belongs_to_other_tool(std::string_view path, std::string_view text) {
  for (const char* word : {"apiVersion", "kind:", "\"kind\""})
    if (text.find(word) != text.npos) return false;
  const std::string name = to_lower(file_name_of(path));
  for (const char* start :
       {"mkdocs", "docker-compose", "compose.", "taskfile", "helmfile", "values", "playbook", "azure-pipelines",
        "bitbucket-pipelines", "cloudbuild", "tsconfig", "jsconfig", "renovate", "devcontainer"})
    if (name.starts_with(start)) return true;
  return false;
}

Status add_documents(const std::string& path, std::vector<Document> documents, size_t& weight, Rendered& out) {
  for (Document& document : documents) {
    weight += weight_of(document.value);
    if (weight > kMaxWeight) return error_at(path, "the manifests are too large together");
    TRY(add_object(std::move(document), out));
  }
  return {};
}

Result<bool> is_foreign_file(const Reading& reading, const std::string& path, const std::string& text,
                             const Result<std::vector<Document>>& documents) {
  const auto is_object = [](const Document& document) { return resembles_object(document.value); };
  if (!documents) return !reading.known_manifests.contains(path) && belongs_to_other_tool(path, text);
  if (documents->empty() || std::ranges::any_of(*documents, is_object)) return false;
  if (!reading.known_manifests.contains(path)) return true;
  return error_at(documents->front().origin,
                  "this is no Kubernetes object: it needs apiVersion and kind (the file was a manifest before; to "
                  "remove its objects, delete or rename it)");
}

}  // namespace

bool has_manifest_extension(std::string_view path) {
  return path.ends_with(".yaml") || path.ends_with(".yml") || path.ends_with(".json");
}

std::string_view generator_of(std::string_view path) {
  constexpr std::pair<std::string_view, std::string_view> kEndings[] = {
      {".jsonnet", "Jsonnet"},      {".libsonnet", "Jsonnet"}, {".cue", "CUE"},
      {"Kasanefile", "Kasane"},     {".nix", "Nix"},           {"helmfile.yaml", "Helmfile"},
      {".yaml.gotmpl", "Helmfile"}, {"cdk8s.yaml", "cdk8s"},   {"kcl.mod", "KCL"},
      {"Pulumi.yaml", "Pulumi"},    {".tf", "Terraform"},      {".pkl", "Pkl"},
      {".dhall", "Dhall"}};
  for (const auto& [ending, tool] : kEndings)
    if (path.ends_with(ending)) return tool;
  return {};
}

Status read_manifest_files(Reading& reading, const std::vector<std::string>& paths, Rendered& out) {
  size_t weight = 0;
  for (const std::string& path : paths) {
    const std::string text = TRY(reading.read(path));
    Result<std::vector<Document>> documents = parse_documents(path, text);
    const bool foreign = TRY(is_foreign_file(reading, path, text, documents));
    if (foreign) out.notes.push_back(path + " is skipped: it is not a manifest");
    if (foreign || (documents && documents->empty())) {
      reading.paths.erase(path);
      continue;
    }
    if (!documents) return documents.take_error();
    TRY(add_documents(path, std::move(*documents), weight, out));
    if (path == kBundledCrdsFile && path == paths.front()) out.definitions = out.objects.size();
  }
  return {};
}

Status read_manifests(Reading& reading, const std::string& path, Rendered& out) {
  if (const tree::File* one = reading.tree.find(path)) {
    if (const std::string_view tool = generator_of(path); !tool.empty() && !has_manifest_extension(path))
      return error_at(path, std::string(tool) + " is not supported");
    size_t weight = 0;
    const auto text = TRY(reading.read(path));
    auto documents = TRY(parse_documents(one->path, text));
    return add_documents(one->path, std::move(documents), weight, out);
  }
  std::vector<std::string> manifests;
  std::map<std::string_view, std::string> generators;  // the first file of each
  for (const tree::File& file : reading.tree.below(path)) {
    const std::string below = ("/" + file.path).substr(path.empty() ? 0 : path.size() + 1);
    if (below.find("/.") != below.npos) continue;
    if (below.ends_with("/Chart.yaml") || below.ends_with("/kustomization.yaml"))
      return error_at(file.path,
                      "a chart or kustomization among plain manifests: name its folder as the path, or put a "
                      "kustomization.yaml at the top");
    if (const std::string_view tool = generator_of(file.path); !tool.empty()) generators.emplace(tool, file.path);
    if (has_manifest_extension(below)) manifests.push_back(file.path);
  }
  TRY(read_manifest_files(reading, manifests, out));
  std::vector<std::string> unsupported;
  for (const auto& [tool, file] : generators)
    unsupported.push_back(file + ": " + std::string(tool) + " is not supported");
  if (out.objects.empty() && !unsupported.empty())
    return Error(Reason::kInvalid, join(unsupported, "; ") + "; commit the generated manifests");
  out.notes.insert(out.notes.begin(), unsupported.begin(), unsupported.end());
  return {};
}

}  // namespace skerry::render
