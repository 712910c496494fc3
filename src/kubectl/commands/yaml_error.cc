#include "kubectl/commands/yaml_error.h"

#include "lib/json/yaml_tree.h"

namespace skerry::kubectl {

std::string yaml_error(const Error& error) {
  const std::string located = json::line_and_cause(error);
  return located.starts_with("line ") ? "yaml: " + located : error.message;
}

}  // namespace skerry::kubectl
