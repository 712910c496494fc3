// What a webhook's clientConfig must be: for admission webhooks, and for conversion of custom kinds. For src/kube/api's
// own use.
#pragma once

#include <string>

#include "kube/api/field_errors.h"

namespace skerry::api {

// `config`: {url or service, caBundle}; `path`: where it stands.
void validate_client_config(FieldErrors& errors, const std::string& path, const Json& config);
// The versions of reviews it understands; at least one.
void validate_review_versions(FieldErrors& errors, const std::string& path, const Json& versions);

}  // namespace skerry::api
