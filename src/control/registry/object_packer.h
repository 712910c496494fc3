// ObjectPacker: keeps similar objects in memory as deltas, such as the pods of one ReplicaSet.
//
// Objects with the same namespace and controller form a family. One of them is kept whole, and is the base of those
// that follow, until they differ from it too much. A base lives as long as an object uses it. In the worst case, each
// object is the last user of its base, and the two take 2.3 times the size of its text. Not thread-safe.
#pragma once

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
  struct Family {
    std::weak_ptr<const std::string> base{};
    size_t large_delta_bytes = 0;  // since the base was chosen
    // Of the last object. The next one shares them if it has the same.
    decltype(api::Meta::labels) labels{};
    decltype(api::Meta::owners) owners{};
  };
  Family& family_of(const api::Meta& meta);

  std::unordered_map<size_t, Family> families_;  // by a hash; a collision only makes deltas larger
  size_t sweep_at_ = 0;
};

}  // namespace skerry::registry
