// Quantities that an earlier release stored in a form that is not canonical.
#pragma once

#include "kube/api/schema.h"
#include "lib/json/json.h"

namespace skerry::api {

// 7a9bd3d9 stored 62.5Ki as 64000, which decode() turns into 64k. Where a quantity in `value` differs from `stored`
// only in this way, it gets the stored text back. Validation, controllers and drift detection compare objects as text,
// and would take the other form for a change.
void keep_stored_quantities(const Schema& schema, const Json& stored, Json& value);
// The same for a PodTemplateSpec.
void keep_stored_template_quantities(const Json& stored, Json& pod_template);

}  // namespace skerry::api
