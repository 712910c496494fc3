// YAML to and from JSON values, with the YAML 1.1 scalars Kubernetes' clients accept. yaml_tree.h does the reading.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/json/json.h"

namespace skerry::json {

// A key that stands twice in a mapping: an error, or, as kubectl reads manifests, the last one wins.
enum class DuplicateKeys { kError, kLastWins };

// A file of one document, or null if it is empty. BadRequest with the line on bad text or a second document.
Result<Json> parse_yaml(std::string_view text, DuplicateKeys duplicates = DuplicateKeys::kError);
// All documents of a stream, empty ones left out.
Result<std::vector<Json>> parse_yaml_stream(std::string_view text, DuplicateKeys duplicates = DuplicateKeys::kError);

// One document, byte for byte as `kubectl -o yaml` (sigs.k8s.io/yaml on go-yaml v2) writes it: keys in natural order,
// lists not indented below their key, long lines folded at 80 columns. Ends with a newline; no "---".
std::string dump_yaml(const Json& value);

}  // namespace skerry::json
