// ConversionReview: what is said to a webhook that converts custom objects, and whether its answer may be believed.
// Pure.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::registry {

// `webhook`: spec.conversion.webhook of the definition. The objects say which version they have.
Result<Json> make_review(const Json& webhook, const std::string& uid, const std::string& to_version,
                         std::vector<Json> objects);

// The objects in the version that `review` asked for, in its order. Of metadata a webhook may change labels and
// annotations: the rest stays as it was sent.
Result<std::vector<Json>> take_converted(const Json& review, Json answer);

// `conversion webhook for example.com/v1, Kind=Boat <what>`, as Kubernetes has it.
Error conversion_error(const Json& review, const std::string& what);

}  // namespace skerry::registry
