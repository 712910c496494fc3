// What the kinds that make pods from a template have in common.
#pragma once

#include "kube/api/validate/spot.h"

namespace skerry::api {

// The selector of `spec` selects the pods of its template. False if it is no selector at all.
bool check_selects_template(const Spot& spec);
// Of a new object, after which pods are named.
void warn_of_name_for_pods(FieldErrors& errors, const Json& object);

}  // namespace skerry::api
