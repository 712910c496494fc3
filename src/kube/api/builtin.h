// The generated constant data behind the catalog and find_schema(). For src/kube/api's own use.
#pragma once

#include <cstddef>

#include "kube/api/resource.h"

namespace skerry::api {

// A served group and version, and the package its types stand in ("core", "apps", ...).
struct GroupVersion {
  std::string_view group;
  std::string_view version;
  std::string_view package;
};

// Where the fields of an object stand in the JSON that Kubernetes writes, if not in the order of their numbers.
struct WrittenOrder {
  const Schema* schema;
  std::span<const uint8_t> fields;  // positions in schema->fields
};

extern const Schema kObjects[];
extern const size_t kObjectCount;
extern const WrittenOrder kWrittenOrders[];  // by address of the schema
extern const size_t kWrittenOrderCount;
extern const Resource kResources[];
extern const size_t kResourceCount;
extern const GroupVersion kGroupVersions[];  // in the order of /apis; a group's preferred version first
extern const size_t kGroupVersionCount;

}  // namespace skerry::api
