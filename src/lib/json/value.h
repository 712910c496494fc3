// Json is nlohmann::json. No other file includes the library's header.
#pragma once

#include <nlohmann/json.hpp>

namespace skerry {

using Json = nlohmann::json;

}  // namespace skerry
