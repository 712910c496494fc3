#include "kube/api/openapi.h"

#include <map>
#include <set>

#include "kube/api/custom_kind.h"
#include "kube/api/openapi_parts.h"

namespace skerry::api {
namespace {

const std::string kPatchName = "io.k8s.apimachinery.pkg.apis.meta.v1.Patch";

// Appends `"key":value,`.
void member(std::string& out, const std::string& key, const Json& value) {
  out += json::dump(key);
  out += ':';
  out += json::dump(value);
  out += ',';
}

void close(std::string& out, char bracket) {
  if (out.back() == ',') out.pop_back();
  out += bracket;
}

// The schemas reachable from `start`, itself included, in the order of their names.
std::vector<const Schema*> reachable(std::set<const Schema*> start) {
  std::set<const Schema*> seen;
  while (!start.empty()) {
    const Schema* schema = *start.begin();
    start.erase(start.begin());
    if (!seen.insert(schema).second) continue;
    std::set<const Schema*> uses;
    (void)object_schema(*schema, OpenApi::kV2, &uses);
    for (const Schema* used : uses)
      if (!seen.contains(used)) start.insert(used);
  }
  return {seen.begin(), seen.end()};  // one array, sorted by name
}

std::set<const Schema*> schemas_of(const std::vector<ResourcePtr>& rows) {
  std::set<const Schema*> found;
  for (const auto& row : rows) {
    if (row->custom != nullptr) (void)object_schema(*row->schema, OpenApi::kV2, &found);
    else found.insert(row->schema);
    if (const Schema* list = list_schema(*row)) found.insert(list);
    for (const auto& sub : row->subresources)
      if (sub.schema != nullptr && !sub.schema->custom) found.insert(sub.schema);
  }
  for (const char* name : {"Status", "DeleteOptions", "WatchEvent", "ListMeta"})
    found.insert(find_schema(std::string("meta/v1.") + name));
  return found;
}

// All schemas of the rows, one by one.
template <class F>
void each_schema(const std::vector<ResourcePtr>& rows, const KindsOfSchema& kinds, OpenApi version, F emit) {
  for (const auto& row : rows) {
    if (row->custom == nullptr) continue;
    emit(schema_name(*row), custom_schema(*row, version));
    emit(list_schema_name(*row), custom_list_schema(*row, version));
  }
  for (const Schema* object : reachable(schemas_of(rows))) {
    Json schema = object_schema(*object, version, nullptr);
    if (auto it = kinds.find(object); it != kinds.end()) schema["x-kubernetes-group-version-kind"] = it->second;
    emit(object->openapi_name(), schema);
  }
  for (const auto& [name, schema] : scalar_schemas(version)) emit(name, schema);
  emit(kPatchName, Json{{"type", "object"}});
}

std::string v3_document(const Catalog& catalog, const KindsOfSchema& kinds, std::string_view group,
                        std::string_view version) {
  auto rows = catalog.of(group, version);
  std::string out = R"({"openapi":"3.0.0","info":)" + json::dump(openapi_info()) + R"(,"paths":{)";
  for (const auto& row : rows)
    resource_paths(*row, OpenApi::kV3, [&](const std::string& path, const Json& item) { member(out, path, item); });
  close(out, '}');
  out += R"(,"components":{"schemas":{)";
  each_schema(rows, kinds, OpenApi::kV3,
              [&](const std::string& name, const Json& schema) { member(out, name, schema); });
  close(out, '}');
  return out += "}}";
}

std::string hash_text(std::string_view text) {
  uint64_t hash = 1469598103934665603ull;
  for (unsigned char c : text) hash = (hash ^ c) * 1099511628211ull;
  static constexpr char kHex[] = "0123456789ABCDEF";
  std::string out;
  for (int shift = 60; shift >= 0; shift -= 4) out += kHex[hash >> shift & 15];
  return out;
}

std::string v3_path(std::string_view group, std::string_view version) {
  return (group.empty() ? "api/" : "apis/" + std::string(group) + "/") + std::string(version);
}

// Each document of the built-in kinds has one hash; to make them all takes a tenth of a second.
std::string builtin_hash(std::string_view group, std::string_view version) {
  static const std::map<std::string, std::string> kHashes = [] {
    const Catalog builtin;
    const KindsOfSchema kinds = kinds_of_schemas(builtin);
    std::map<std::string, std::string> hashes;
    for (const Resource& row : Catalog::builtin())
      if (std::string& hash = hashes[v3_path(row.group, row.version)]; hash.empty())
        hash = hash_text(v3_document(builtin, kinds, row.group, row.version));
    return hashes;
  }();
  const auto found = kHashes.find(v3_path(group, version));
  return found == kHashes.end() ? "" : found->second;
}

}  // namespace

const Json& openapi_info() {
  static const Json kInfo = {{"title", "Kubernetes"}, {"version", "v1.36.0"}};
  return kInfo;
}

void walk_v2(const Catalog& catalog, std::span<const Json> remotes, const EmitPath& path, const EmitPath& schema) {
  auto rows = catalog.all();
  std::set<std::string> known;  // the definitions that all servers share differ in nothing that clients use
  auto note = [&](const EmitPath& emit) -> EmitPath {
    if (remotes.empty()) return emit;
    return [&known, &emit](const std::string& name, const Json& value) {
      if (known.insert(name).second) emit(name, value);
    };
  };
  for (const auto& row : rows) resource_paths(*row, OpenApi::kV2, note(path));
  each_schema(rows, kinds_of_schemas(catalog), OpenApi::kV2, note(schema));
  for (const Json& remote : remotes) {
    for (const auto& [name, item] : json::object_or_empty(json::find(remote, "paths")).items()) note(path)(name, item);
    for (const auto& [name, value] : json::object_or_empty(json::find(remote, "definitions")).items())
      note(schema)(name, value);
  }
}

std::string openapi_v2(const Catalog& catalog, std::span<const Json> remotes) {
  std::string paths = "{", schemas = "{";
  walk_v2(
      catalog, remotes, [&](const std::string& path, const Json& item) { member(paths, path, item); },
      [&](const std::string& name, const Json& schema) { member(schemas, name, schema); });
  close(paths, '}');
  close(schemas, '}');
  return R"({"swagger":"2.0","info":)" + json::dump(openapi_info()) + R"(,"paths":)" + paths + R"(,"definitions":)" +
         schemas + "}";
}

std::string openapi_v3_index(const Catalog& catalog, std::span<const std::pair<std::string, std::string>> remotes) {
  Json paths = Json::object();
  auto groups = catalog.groups();
  groups.insert(groups.begin(), "");
  for (const auto& group : groups)
    for (const auto& version : catalog.versions(group)) {
      std::string path = v3_path(group, version), hash = builtin_hash(group, version);
      // A custom kind's part is what its definition says: who asks for the index waits for no document to be written.
      for (const auto& row : catalog.of(group, version))
        if (row->custom) {
          const Meta definition = definition_of(*row)->meta();
          hash = hash_text(hash + definition.uid + std::to_string(definition.revision));
        }
      paths[path] = {{"serverRelativeURL", "/openapi/v3/" + path + "?hash=" + hash}};
    }
  for (const auto& [api_version, hash] : remotes) {
    const std::string path = "apis/" + api_version;
    paths[path] = {{"serverRelativeURL", "/openapi/v3/" + path + "?hash=" + hash}};
  }
  return json::dump({{"paths", std::move(paths)}});
}

std::optional<std::string> openapi_v3(const Catalog& catalog, std::string_view group, std::string_view version) {
  if (catalog.of(group, version).empty()) return std::nullopt;
  return v3_document(catalog, kinds_of_schemas(catalog), group, version);
}

}  // namespace skerry::api
