// Fields that a text in JSON gives twice or should not give, in the order in which they stand there, as Kubernetes
// names them: a parsed object no longer knows that order.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/json/json.h"

namespace skerry::api {

// `text` must be JSON of bounded depth. `unknown`: fields that a schema does not know, nested as they are, with true
// for each and elements of lists as "[0]": {"spec": {"ports": {"[0]": {"x": true}}}}. What is in them is not looked at.
std::vector<std::string> field_faults(std::string_view text, const Json& unknown = Json());

}  // namespace skerry::api
