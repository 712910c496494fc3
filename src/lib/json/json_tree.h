// JSON values in a row, as `jq` prints them, read into YamlNodes. Internal to the reader.
#pragma once

#include <functional>
#include <string_view>

#include "lib/json/yaml_tree.h"

namespace skerry::json {

struct JsonCheck {
  Status status;                // the first fault that keeps the text from being JSON objects and arrays in a row
  bool cannot_be_yaml = false;  // a second value starts before that fault
};
JsonCheck check_json_values(std::string_view text);

Status read_json_trees(std::string_view text, const YamlOptions& options,
                       const std::function<Status(YamlNode)>& receive);

}  // namespace skerry::json
