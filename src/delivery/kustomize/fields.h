// The fields of the files that configure a build, read as Go's JSON decoder reads them: names in any letter case.
// Each function gives the names their usual spelling.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::kustomize {

// BadRequest for an unknown field or a value of the wrong type.
Status normalize_kustomization(Json& fields);

// Flux reads the kustomization at its `path` less strictly: numbers and booleans become strings where those are
// expected, and unknown fields are removed. Returns the names of the removed fields.
std::vector<std::string> coerce_kustomization(Json& fields);

// These ignore unknown fields, and turn a number or a boolean into a string where one is expected.
void normalize_plugin(Json& config);
void normalize_chart_plugin(Json& config);
void normalize_replacement(Json& replacement);
void normalize_transformer_config(Json& file);

}  // namespace skerry::kustomize
