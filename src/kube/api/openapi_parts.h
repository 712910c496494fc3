// The pieces OpenAPI documents are made of, as small JSON values in the form of version 2 or 3. For src/kube/api's own
// use.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/catalog.h"

namespace skerry::api {

enum class OpenApi { kV2, kV3 };

// What only OpenAPI says of a built-in object's field. Sorted by type and field (embedded/api/types.txt).
struct FieldWords {
  std::string_view type, field;
  std::string_view values;    // "Always|Never|OnFailure"; empty: any
  std::string_view fallback;  // JSON, or empty
};
extern const FieldWords kFieldWords[];
extern const size_t kFieldWordCount;

// An object's schema with all its fields. Named ones that it refers to are added to `uses` where it is not null.
Json object_schema(const Schema& object, OpenApi version, std::set<const Schema*>* uses);
// Those of a custom kind and of its lists, with the descriptions of its definition.
Json custom_schema(const Resource& resource, OpenApi version);
Json custom_list_schema(const Resource& resource, OpenApi version);
// What built-in objects refer to and no Schema has a name for: quantities, times, IntOrString, ...
std::vector<std::pair<std::string, Json>> scalar_schemas(OpenApi version);

// {group, kind, version} of every kind that has this schema, for x-kubernetes-group-version-kind.
using KindsOfSchema = std::map<const Schema*, Json>;
KindsOfSchema kinds_of_schemas(const Catalog& catalog);

// One path with its operations; calls `emit` for each path of the resource.
using EmitPath = std::function<void(const std::string& path, const Json& item)>;
void resource_paths(const Resource& resource, OpenApi version, const EmitPath& emit);

// All paths and schemas of version 2, one by one, then what is new in `remotes` (openapi_v2()).
void walk_v2(const Catalog& catalog, std::span<const Json> remotes, const EmitPath& path, const EmitPath& schema);
// "title" and "version".
const Json& openapi_info();

// The schema of a list of the resource ("core/v1.PodList"); null for custom kinds and where there is none.
const Schema* list_schema(const Resource& resource);
// "io.k8s.api.core.v1.Pod", "com.example.v1.Foo".
std::string schema_name(const Resource& resource);
std::string list_schema_name(const Resource& resource);

}  // namespace skerry::api
