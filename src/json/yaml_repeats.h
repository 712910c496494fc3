// Bodies in YAML that have a key twice in a mapping (yaml.cc).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "json/json.h"

namespace skerry::json {

// As parse_yaml_body(), but the last value of such a key holds. `repeated` is told of the first hundred.
Result<Json> parse_yaml_with_repeats(std::string_view text, std::vector<std::string>& repeated);

}  // namespace skerry::json
