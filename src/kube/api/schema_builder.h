// From the openAPIV3Schema of a CustomResourceDefinition's version to a Schema.
#pragma once

#include <map>
#include <string>

#include "kube/api/schema.h"
#include "lib/base/arena.h"
#include "lib/base/regex.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api {

// What a custom kind's schema lies in. Whoever keeps the schema keeps this.
struct SchemaMemory {
  Arena arena;
  std::map<std::string, Regex, std::less<>> patterns;  // each once
  size_t pattern_steps = 0;                            // of all of them
};

// The root knows apiVersion, kind and metadata, whether `openapi` names them or not. Expects what validate_structural()
// (structural.h) accepts; of anything else it makes what can be made. BadRequest for patterns that are none, and for
// more than kMaxSchemas values.
inline constexpr size_t kMaxSchemas = 50'000;
inline constexpr size_t kMaxPatternSteps = 200'000;  // Regex::size of all patterns of a schema
Result<const Schema*> build_schema(const Json& openapi, SchemaMemory& memory);
// The same in memory of its own.
Result<SchemaPtr> build_schema(const Json& openapi);

}  // namespace skerry::api
