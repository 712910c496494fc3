// Built-in rows that share stored objects: events of two groups, autoscalers of two versions. All others stay as they
// are; whoever shows objects asks control/registry/views.h, which knows the versions of custom kinds, too.
#pragma once

#include "kube/api/resource.h"
#include "lib/json/json.h"

namespace skerry::registry {

// The row whose objects are kept: itself, unless it says otherwise.
inline const api::Resource& stored_row(const api::Resource& row) { return row.stored_as ? *row.stored_as : row; }

// From the row's form to the stored one, and back. In place.
void to_stored(const api::Resource& row, Json& object);
void from_stored(const api::Resource& row, Json& object);

}  // namespace skerry::registry
