#include "delivery/render/objects.h"

#include <algorithm>

#include "kube/api/catalog.h"
#include "lib/base/strings.h"
#include "lib/json/documents.h"
#include "lib/json/extent.h"

namespace skerry::render {
namespace {

constexpr size_t kMaxObjects = 10000;

std::string kind_with_group(const Json& object) {
  const std::string api_version = json::str(object, "apiVersion");
  const std::string_view group = api::split_api_version(api_version).first;
  return json::str(object, "kind").append(group.empty() ? "" : ".").append(group);
}

// A hook with generateName gets a new name for each run. This one stands for it in the release.
void name_generated_hook(Json& object, const std::vector<Json>& earlier) {
  const Json& annotations = json::find(object, {"metadata", "annotations"});
  const std::string prefix = json::str(object, {"metadata", "generateName"});
  if (prefix.empty() || (!annotations.contains("argocd.argoproj.io/hook") && !annotations.contains("helm.sh/hook")))
    return;
  const auto has_prefix = [&](const Json& other) { return json::str(other, {"metadata", "generateName"}) == prefix; };
  const std::string number = std::to_string(std::ranges::count_if(earlier, has_prefix));
  object["metadata"]["name"] = prefix.substr(0, kLongestHookPrefix) + kGeneratedHookMark + number;
}

}  // namespace

Error error_at(const std::string& origin, const std::string& message) {
  return {Reason::kInvalid, origin + ": " + message};
}

size_t weight_of(const Json& value) {
  const json::Extent extent = json::extent_of(value);
  return extent.values * kWeightOfAValue + extent.bytes;
}

Result<std::vector<Document>> parse_documents(const std::string& path, std::string_view text) {
  std::vector<Document> out;
  size_t values = 0;
  const auto receive = [&](Json value, int line) -> Status {
    values += weight_of(value);
    if (values > kMaxWeight) return Error(Reason::kInvalid, "it is too large");
    out.push_back({std::move(value), path + ":" + std::to_string(line)});
    return {};
  };
  const Status read =
      json::read_documents(text, receive, {.final_newline = true, .json_only = path.ends_with(".json")});
  if (!read) return error_at(path, read.error().message);
  return out;
}

bool is_list(const Json& object) { return json::str(object, "kind").ends_with("List") && object.contains("items"); }

Status add_object(Document document, Rendered& out) {
  auto& [object, origin] = document;
  const std::string kind = json::str(object, "kind");
  if (kind.empty() || json::str(object, "apiVersion").empty())
    return error_at(origin, "this is no Kubernetes object: it needs apiVersion and kind");
  if (is_list(object)) {
    for (Json& item : object["items"]) TRY(add_object({std::move(item), origin}, out));
    return {};
  }
  if (json::str(object, {"metadata", "name"}).empty()) name_generated_hook(object, out.objects);
  if (json::str(object, {"metadata", "name"}).empty())
    return error_at(origin, "the " + kind + " needs metadata.name, a string");
  if (const Json& ns = json::find(object, {"metadata", "namespace"}); !ns.is_null() && !ns.is_string())
    return error_at(origin, "metadata.namespace must be a string: put it in quotes");
  if (out.objects.size() == kMaxObjects) return error_at(origin, "more than 10,000 objects");
  out.objects.push_back(std::move(object));
  out.origins.push_back(std::move(origin));
  return {};
}

const api::Resource* builtin_row(const Json& object) {
  const std::string api_version = json::str(object, "apiVersion"), kind = json::str(object, "kind");
  const auto [group, version] = api::split_api_version(api_version);
  for (const api::Resource& row : api::Catalog::builtin())
    if (row.kind == kind && row.group == group && row.version == version) return &row;
  return nullptr;
}

std::string identity_of(const Json& object) {
  const Json& metadata = json::find(object, "metadata");
  return kind_with_group(object) + " " + api::make_key(json::str(metadata, "namespace"), json::str(metadata, "name"));
}

Placement::Placement(const std::vector<Json>& objects) {
  for (const Json& object : objects)
    if (json::str(object, "kind") == "CustomResourceDefinition")
      namespaced_[json::str(object, {"spec", "names", "kind"}) + "." + json::str(object, {"spec", "group"})] =
          json::str(object, {"spec", "scope"}) != "Cluster";
}

void Placement::place(Json& object, const std::string& target_namespace, const Cluster& cluster) const {
  bool namespaced = true;
  if (const api::Resource* row = builtin_row(object)) namespaced = row->namespaced;
  else if (const auto it = namespaced_.find(kind_with_group(object)); it != namespaced_.end()) namespaced = it->second;
  else if (cluster.is_namespaced)
    namespaced = cluster.is_namespaced(json::str(object, "apiVersion"), json::str(object, "kind")).value_or(true);
  Json& metadata = object["metadata"];
  if (!namespaced) metadata.erase("namespace");
  else if (json::str(metadata, "namespace").empty())
    metadata["namespace"] = target_namespace.empty() ? "default" : target_namespace;
}

Status Uniqueness::add(const Json& object, const std::string& origin) {
  if (is_list(object)) return error_at(origin, "a variable cannot make a List of an object");
  // Charts make one object for several hooks, or as a hook and for good.
  if (!json::find(object, {"metadata", "annotations", "helm.sh/hook"}).is_null()) return {};
  const auto [first, is_new] = origins_.emplace(identity_of(object), origin);
  if (is_new) return {};
  return error_at(origin, first->first + " is there already, from " + first->second);
}

}  // namespace skerry::render
