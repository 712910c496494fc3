// ObjectPacker: keeps similar objects in memory as deltas, such as the pods of one ReplicaSet.
//
// Objects with the same namespace and controller form a family. An object that differs too much from the family's last
// two bases is kept whole, and becomes a base. A base lives as long as an object uses it. In the worst case, each
// object is the last user of its base, and the two take 2.3 times the size of its text. Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>

#include "kube/api/object.h"

namespace skerry::registry {

class ObjectPacker {
 public:
  api::ObjectPtr pack(api::Meta meta, std::string text);

 private:
  struct Base {
    // Notes a delta. Returns whether the family has moved so far from this base that a new one would pay.
    bool is_outgrown(size_t delta_bytes, size_t text_bytes);

    std::weak_ptr<const std::string> text{};
    size_t large_delta_bytes = 0;
    size_t usual_delta_bytes = 0;  // The previous base gave deltas of this size, and this one has done no better.
  };
  using Family = std::array<Base, 2>;  // the one that was used last comes first
  Family& family_of(const api::Meta& meta);

  std::unordered_map<size_t, Family> families_;  // by a hash; a collision only makes deltas larger
  size_t sweep_at_ = 0;
};

}  // namespace skerry::registry
