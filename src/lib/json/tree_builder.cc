#include "lib/json/tree_builder.h"

#include <algorithm>
#include <utility>

#include "lib/base/user_text.h"
#include "lib/json/json.h"

namespace skerry::json {
namespace {

Error refused_at(int line, std::string_view cause) { return error_at_line(static_cast<size_t>(line), cause); }

bool can_be_merged(const YamlNode& value) {
  return value.is_map() || (value.is_list() && std::ranges::all_of(value.children, &YamlNode::is_map));
}

}  // namespace

Error too_deep_at(int line) {
  return refused_at(line, "the document is nested too deeply: more than " + std::to_string(kMaxDepth) + " levels");
}

Error too_many_values_at(int line, size_t most) {
  Error error = refused_at(line, "the document has too many values: more than " + std::to_string(most));
  error.reason = Reason::kRequestEntityTooLarge;
  return error;
}

Status TreeBuilder::scalar(YamlNode node, size_t anchor) {
  TRY(count(1, node.line));
  return add(std::move(node), anchor);
}

Status TreeBuilder::begin(YamlNode::Kind kind, int line, size_t anchor) {
  if (open_.size() >= kMaxDepth) return too_deep_at(line);
  TRY(count(1, line));
  open_.push_back({.node = {.kind = kind, .line = line}, .anchor = anchor});
  return {};
}

Status TreeBuilder::end() {
  Open closed = std::move(open_.back());
  open_.pop_back();
  return add(std::move(closed.node), closed.anchor);
}

Status TreeBuilder::alias(size_t anchor, int line) {
  const auto it = anchors_.find(anchor);
  if (it == anchors_.end()) return refused_at(line, "an anchor's value contains itself");
  const Size size = size_of(it->second);
  TRY(count_copy(size, line));
  if (open_.size() + size.depth > kMaxDepth) return too_deep_at(line);
  TRY(count(size.values, line));
  YamlNode copy = it->second;
  copy.line = line;
  return add(std::move(copy), 0);
}

YamlNode TreeBuilder::take_document() {
  values_ = 0;
  anchors_.clear();
  return std::exchange(root_, {});
}

TreeBuilder::Size TreeBuilder::size_of(const YamlNode& node) {
  Size size{.values = 1, .bytes = node.text.size(), .depth = node.is_scalar() ? 0u : 1u};
  for (const YamlNode& child : node.children) {
    const Size below = size_of(child);
    size.values += below.values;
    size.bytes += below.bytes;
    size.depth = std::max(size.depth, below.depth + 1);
  }
  return size;
}

Status TreeBuilder::count(size_t values, int line) {
  values_ += values;
  if (values_ > max_values_) return too_many_values_at(line, max_values_);
  return {};
}

Status TreeBuilder::count_copy(const Size& size, int line) {
  aliased_bytes_ += size.bytes + 8 * size.values;
  if (aliased_bytes_ <= max_aliased_bytes_) return {};
  return refused_at(line, "document contains excessive aliasing: aliases and anchors copy more than " +
                              std::to_string(max_aliased_bytes_) + " bytes");
}

Status TreeBuilder::add(YamlNode node, size_t anchor) {
  if (anchor != 0) {
    TRY(count_copy(size_of(node), node.line));
    anchors_[anchor] = node;
  }
  if (open_.empty()) {
    root_ = std::move(node);
    return {};
  }
  YamlNode& parent = open_.back().node;
  if (parent.is_map()) {
    const bool is_key = parent.children.size() % 2 == 0;
    if (is_key && !node.is_scalar())
      return refused_at(node.line, "invalid map key: a key must be a scalar. Put a value such as {{ x }} in quotes");
    if (!is_key && parent.children.back().is_merge_key() && !can_be_merged(node))
      return refused_at(parent.children.back().line, "map merge requires map or sequence of maps as the value");
  }
  parent.children.push_back(std::move(node));
  return {};
}

}  // namespace skerry::json
