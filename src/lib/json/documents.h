// The documents of a YAML or JSON file as kubectl reads them, each with its line. See yaml_tree.h for what is accepted.
#pragma once

#include <functional>
#include <string_view>

#include "lib/json/json.h"
#include "lib/json/yaml_tree.h"

namespace skerry::json {

// Calls `receive` with each document that is not empty, and with the line where its content starts. Of a repeated key
// the last value holds. The caller must not act on any document before this has returned without an error.
Status read_documents(std::string_view bytes, const std::function<Status(Json value, int line)>& receive,
                      const YamlOptions& options = {.final_newline = true});

}  // namespace skerry::json
