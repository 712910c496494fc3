#include "delivery/kustomize/value_add.h"

#include <algorithm>

#include "delivery/kustomize/bad.h"
#include "delivery/kustomize/fields.h"
#include "delivery/kustomize/selector.h"
#include "delivery/kustomize/transformers.h"
#include "lib/base/strings.h"

namespace skerry::kustomize {
namespace {

// `position` starts at 1.
std::string with_path_element(std::string_view path, int64_t position, const std::string& element) {
  std::vector<std::string> parts;
  for (std::string_view part : split(path, '/'))
    if (!part.empty()) parts.emplace_back(part);
  parts.insert(parts.begin() + std::min(position - 1, static_cast<int64_t>(parts.size())), element);
  return clean_path((path.starts_with('/') ? "/" : "") + join(parts, "/"));
}

Status add_value(ResMap& resources, const Json& target, const std::string& value) {
  const std::string path = json::str(target, "fieldPath");
  const int64_t position = json::integer(target, "filePathPosition");
  const Selector selector = TRY(Selector::parse(json::find(target, "selector")));
  for (const ResourcePtr& resource : selector.select(resources)) {
    if (path == "metadata/namespace") {
      TRY(set_namespace_of(*resource, value, {}, {}));
      continue;
    }
    TRY(apply_field({{}, path, true}, resource->node, CreateAs::kScalar, [&](Node& node) -> Status {
      if (!node.is_scalar()) return bad("wrong node kind: expected ScalarNode but got " + std::string(kind_name(node)));
      node = Node::string(position > 0 ? with_path_element(node.value, position, value) : value);
      return {};
    }));
  }
  return {};
}

}  // namespace

Result<Step> value_add_step(const Json& config, const Loader& loader) {
  std::string value(trim(json::str(config, "value")));
  if (value.empty()) value = loader.root().substr(loader.root().rfind('/') + 1);
  Json targets = json::list_of(config, "targets");
  if (const std::string path = json::str(config, "targetFilePath"); !path.empty()) {
    const std::string text = TRY(loader.load(path));
    const std::vector<Node> nodes = TRY(parse_nodes(text));
    Json file = nodes.empty() ? Json() : to_json_yaml11(nodes[0]);
    normalize_plugin(file);
    for (const Json& target : json::list_of(file, "targets")) targets.push_back(target);
  }
  if (targets.empty()) return bad("must specify at least one target");
  for (const Json& target : targets) {
    if (json::str(target, "fieldPath").empty()) return bad("fieldPath cannot be empty");
    if (const int64_t position = json::integer(target, "filePathPosition"); position < 0)
      return bad("value of FilePathPosition (" + std::to_string(position) + ") cannot be negative");
  }
  return Step{"ValueAddTransformer",
              [targets, value](ResMap& resources) -> Status {
                for (const Json& target : targets) TRY(add_value(resources, target, value));
                return {};
              },
              {}};
}

}  // namespace skerry::kustomize
