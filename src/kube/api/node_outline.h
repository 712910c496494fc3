// The outline of a Node: what other nodes know of it. Conditions, images, annotations and the taints that follow from
// conditions change all the time, and telling each of a thousand nodes of all the others would cost the square of that.
//
// A node asks for outlines by a label selector that every Node matches, so a server that does not know of them sends
// whole Nodes. The selector's values are digests of what the node has, one for each part of the names. Parts that are
// the same are left out of the initial events, and the bookmark that ends those says which.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/object.h"
#include "lib/json/json.h"

namespace skerry::api {

// Who and where it is. The outline of an outline is the same. Server and agent must cut alike: where they do not, the
// digests differ, and all is sent.
Json node_outline(Json node);
// Of all but its revision.
uint64_t outline_hash(const Object& outline);

class OutlineDigests {
 public:
  static constexpr size_t kMostParts = 32;
  // An annotation of that bookmark: for each part '=' if it was left out, else '+'.
  static constexpr const char* kLeftOut = "skerry.io/outlines-left-out";

  explicit OutlineDigests(size_t parts = 1) : sums_(parts) {}
  // Nothing: it is another selector.
  static std::optional<OutlineDigests> from_selector(std::string_view text);
  std::string selector() const;

  size_t parts() const { return sums_.size(); }
  size_t part_of(std::string_view name) const;
  void add(std::string_view name, uint64_t hash) { sums_[part_of(name)] += hash; }
  // As kLeftOut has it. Both have as many parts.
  std::string compare(const OutlineDigests& other) const;

 private:
  std::vector<uint64_t> sums_;
};

}  // namespace skerry::api
