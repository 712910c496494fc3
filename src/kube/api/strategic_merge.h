// Strategic merge patch: merge patch that knows lists' merge keys from the API tables.
#pragma once

#include "kube/api/schema.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api {

// Honours $patch (merge, replace, delete), $deleteFromPrimitiveList, $setElementOrder and $retainKeys.
// `schema` null or of a custom kind: UnsupportedMediaType, as Kubernetes answers.
Result<Json> apply_strategic_merge(const Schema* schema, Json document, const Json& patch);

}  // namespace skerry::api
