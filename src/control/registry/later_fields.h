// Fields of built-in kinds that a later version has written, and this one does not know. An update is worked out
// without them, and they are put back before it is stored: whoever changes an object through an older server, its
// controllers too, takes nothing away. Pure.
#pragma once

#include "kube/api/schema.h"
#include "lib/json/json.h"

namespace skerry::registry {

// Whether there were any.
bool take_later_fields(const api::Schema& schema, Json& object);
// From `whole`, wherever `object` still has what they stood in. Elements of a list are known again by its keys; in a
// list without keys by being unchanged.
void put_back_later_fields(const api::Schema& schema, const Json& whole, Json& object);

}  // namespace skerry::registry
