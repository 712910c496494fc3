// Quantities that an earlier release stored in a form that is not canonical.
#pragma once

#include "kube/api/schema.h"
#include "lib/json/json.h"

namespace skerry::api {

// 7a9bd3d9 stored 62.5Ki as 64000, which decode() turns into 64k. This does the same to a stored object of a built-in
// kind and changes nothing else, so that it can be compared with a decoded one.
void canonicalize_quantities(const Schema& schema, Json& value);
void canonicalize_template_quantities(Json& pod_template);

}  // namespace skerry::api
