// The defaults that a schema names. Built-in kinds have functions instead (defaults.h).
#pragma once

#include "kube/api/schema.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api {

// In place; idempotent. A default is used where nothing stands, and where null stands and is not allowed; then what is
// inside it has defaults, too. RequestEntityTooLarge, and some are left out, where they would add more than a request
// may have: a list has them for each of its elements.
Status set_schema_defaults(const Schema& schema, Json& value);

}  // namespace skerry::api
