#include "kubectl/yaml_error.h"

#include "json/yaml_tree.h"

namespace skerry::kubectl {

std::string yaml_error(const std::string& message, std::string_view) {
  const std::string located = json::line_and_cause(Error(Reason::kBadRequest, message));
  return located.starts_with("line ") ? "yaml: " + located : message;
}

}  // namespace skerry::kubectl
