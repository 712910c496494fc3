// CustomKind: the rows that a CustomResourceDefinition makes, and what they have beside what every row has.
#pragma once

#include <mutex>
#include <span>
#include <string_view>
#include <vector>

#include "kube/api/object.h"
#include "kube/api/resource.h"
#include "kube/api/schema_rules.h"
#include "lib/base/guarded.h"
#include "lib/base/result.h"

namespace skerry::api {

struct CustomKind {
  // Its text has the descriptions that OpenAPI tells. Later states of it that make the same rows take its place.
  Guarded<ObjectPtr> definition;
  // Objects that are older may lack defaults that came to the schema since, and have fields that went: they are brought
  // into form when they are read.
  int64_t since = 0;
  // Where the scale subresource finds its numbers (".spec.replicas"); empty: there is none.
  std::string_view spec_replicas, status_replicas, selector;
  mutable SchemaRules rules;  // see rules_of()
  mutable std::once_flag rules_compiled;
  // The row of the version in which objects are kept; null: this one. It may be one that is not served.
  const Resource* stored = nullptr;
  // Those of all versions in which there may be objects, or that are served. They live and go together.
  std::span<const Resource* const> versions;
  // Who converts between versions, as spec.conversion.webhook has it; null: they differ in their names alone.
  const Json* webhook = nullptr;
  // What whoever asks for the version is warned of; empty: it is not deprecated.
  std::string_view deprecation;
};

inline ObjectPtr definition_of(const Resource& row) { return *row.custom->definition.lock(); }

// The x-kubernetes-validations of a custom kind. They are compiled when first asked for: they take more memory than its
// schema, and of most kinds and versions that are installed no object is ever written.
const SchemaRules& rules_of(const Resource& row);

// Of one of the versions of a custom kind, "example.com/v1"; null: there is none, or nothing can be in it.
const Resource* row_in_version(const Resource& row, std::string_view api_version);

// The rows of a definition, one for each version that is served, under the names that were accepted (status). They
// share their objects, which are kept in the storage version. `since`: of CustomKind.
// BadRequest for what validation would have refused.
Result<std::vector<ResourcePtr>> rows_of_definition(const ObjectPtr& definition, int64_t since);

// `object`, as another version or an older schema left it, in the form of the row: what it does not know goes, defaults
// come, if they are wanted.
void bring_into_form(const Resource& row, Json& object, bool defaults = true);

// The value at a path like ".spec.replicas", or null.
const Json& at_path(const Json& object, std::string_view path);
void set_at_path(Json& object, std::string_view path, Json value);

}  // namespace skerry::api
