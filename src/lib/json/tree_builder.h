// TreeBuilder: makes YamlNodes of a parser's events, within the limits. Internal to the reader.
#pragma once

#include <unordered_map>
#include <vector>

#include "lib/json/yaml_tree.h"

namespace skerry::json {

Error too_deep_at(int line);
Error too_many_values_at(int line, size_t most);

class TreeBuilder {
 public:
  TreeBuilder(size_t max_values, size_t max_aliased_bytes)
      : max_values_(max_values), max_aliased_bytes_(max_aliased_bytes) {}

  // `anchor` is 0 for a node without one.
  Status scalar(YamlNode node, size_t anchor = 0);
  Status begin(YamlNode::Kind kind, int line, size_t anchor = 0);
  Status end();
  Status alias(size_t anchor, int line);

  // Returns the finished document. The limit on aliases goes on over the following ones.
  YamlNode take_document();

 private:
  struct Size {
    size_t values = 0, bytes = 0, depth = 0;
  };
  struct Open {
    YamlNode node;
    size_t anchor;
  };

  static Size size_of(const YamlNode& node);
  Status count(size_t values, int line);
  Status count_copy(const Size& size, int line);
  Status add(YamlNode node, size_t anchor);

  const size_t max_values_, max_aliased_bytes_;
  size_t values_ = 0, aliased_bytes_ = 0;
  std::vector<Open> open_;
  std::unordered_map<size_t, YamlNode> anchors_;
  YamlNode root_;
};

}  // namespace skerry::json
