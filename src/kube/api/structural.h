// The rules that Kubernetes has for the openAPIV3Schema of a CustomResourceDefinition: it must be structural, that is,
// say of every value what it is outside of allOf, anyOf, oneOf and not.
#pragma once

#include <string>

#include "kube/api/field_errors.h"

namespace skerry::api {

void validate_structural(FieldErrors& errors, const std::string& path, const Json& openapi);

}  // namespace skerry::api
