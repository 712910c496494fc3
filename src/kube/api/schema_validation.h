// What a schema asks of values beyond their structure, in the words of Kubernetes' validation of custom objects.
#pragma once

#include "kube/api/field_errors.h"
#include "kube/api/schema.h"
#include "lib/json/json.h"

namespace skerry::api {

// Adds what is wrong with `value`. `old`: what stood there before, or null: what has not changed is not refused, so
// that a stricter schema does not keep anybody from changing the rest. Rules in CEL are not among it
// (CustomKind::rules).
void validate_schema(FieldErrors& errors, const Schema& schema, const Json& value, const Json* old);

}  // namespace skerry::api
