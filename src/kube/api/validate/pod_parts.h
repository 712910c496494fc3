// Rules for parts of pods that other kinds have as well. `path` is that of the value.
#pragma once

#include "kube/api/field_errors.h"

namespace skerry::api {

void validate_tolerations(FieldErrors& errors, std::string_view path, const Json& tolerations);

}  // namespace skerry::api
