// api::Quantity. It is defined in json, as CEL needs it too.
#pragma once

#include "lib/json/quantity.h"

namespace skerry::api {

using json::Quantity;
using json::scaled_value;

}  // namespace skerry::api
