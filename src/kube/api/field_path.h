// FieldPath: the path to a value, as a chain on the stack. It becomes text only where something is wrong: whoever sends
// an object chooses how long its keys are, and how many values stand below them.
#pragma once

#include <string>
#include <string_view>

namespace skerry::api {

struct FieldPath {
  enum class Step { kMember, kKey, kPosition };  // a.b, a[b], a[0]

  const FieldPath* above = nullptr;  // outlives this one
  std::string_view name = {};
  Step step = Step::kMember;
  size_t position = 0;

  FieldPath member(std::string_view key) const& { return {this, key}; }
  FieldPath key(std::string_view key) const& { return {this, key, Step::kKey}; }
  FieldPath at(size_t i) const& { return {this, {}, Step::kPosition, i}; }
  // Of a temporary the link would be broken.
  FieldPath member(std::string_view key) && = delete;
  FieldPath key(std::string_view key) && = delete;
  FieldPath at(size_t i) && = delete;

  std::string text() const {
    std::string path = above == nullptr ? "" : above->text();
    if (step == Step::kPosition) return path.append("[").append(std::to_string(position)).append("]");
    if (step == Step::kKey) return path.append("[").append(name).append("]");
    if (!path.empty()) path += ".";
    return path.append(name);
  }
};

}  // namespace skerry::api
