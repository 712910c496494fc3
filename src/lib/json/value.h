// Json is nlohmann::json. Include this instead of the library's header, so that every file sees the declaration below.
#pragma once

#include <nlohmann/json.hpp>

// The library frees a value by moving all its descendants to a list on the heap, which took an eighth of the
// instructions of a pod's write. Ours recurses, and uses such a list only for very deep values.
template <>
void nlohmann::json::json_value::destroy(nlohmann::json::value_t type);

namespace skerry {

using Json = nlohmann::json;

}  // namespace skerry
