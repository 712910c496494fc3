// What a write changed, and what a value says, as sets of fields.
#pragma once

#include "kube/api/apply/field_set.h"
#include "kube/api/apply/merge_type.h"

namespace skerry::api {

struct Changes {
  FieldSet set;  // new, or with another value
  FieldSet removed;

  bool empty() const { return set.empty() && removed.empty(); }
};

// Costs little where much is equal. Null: there is no such value.
Changes compare(const MergeType& type, const Json* before, const Json* after);

// Everything that `value` says: its pieces, its elements, the keys of its maps. Not the named fields above them.
FieldSet fields_of(const MergeType& type, const Json& value);

// The elements of a list by their steps. Of those that have the same one only the first; none that has no step.
std::map<std::string, const Json*, std::less<>> elements_by_step(const MergeType& type, const Json& list);

}  // namespace skerry::api
