// FieldIndex: the objects of a collection by the node they are for (spec.nodeName), so that each of a thousand nodes is
// told its own pods without a look at all others. Only kinds that can be selected by that field have one.
//
// Guarded by the collection's lock.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "control/registry/encoding.h"
#include "control/registry/watch_hub.h"
#include "kube/api/object.h"

namespace skerry::registry {

using ObjectMap = std::map<std::string, api::ObjectPtr, std::less<>>;  // by key

class FieldIndex {
 public:
  using Entries = std::vector<const ObjectMap::value_type*>;  // in the order of their keys

  explicit FieldIndex(Selectable selectable);

  // `entry` stands in the collection's map, and holds what has taken the place of `before` (null: it is new).
  void put(const ObjectMap::value_type& entry, const api::ObjectPtr& before);
  // Before it is taken out of the map.
  void remove(const ObjectMap::value_type& entry);
  // Among which all are that `filter` wants; null: it does not say for which node.
  const Entries* find(const WatchFilter& filter) const;

 private:
  std::string_view value(const api::ObjectPtr& object) const;
  Entries::iterator place(Entries& entries, const ObjectMap::value_type& entry) const;
  void take_out(std::string_view value, const ObjectMap::value_type& entry);

  int column_ = -1;  // of the field among the selectable ones; -1: it is none of them
  std::unordered_map<std::string, Entries> found_;
};

}  // namespace skerry::registry
