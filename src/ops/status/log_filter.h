// Removes secrets from a container's log before it leaves the cluster. Pure.
#pragma once

#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::status {

// Hides the values of `secrets` (an array of Secrets), the pod's environment variables that are named like secrets,
// and whatever looks like a credential. It cannot find a secret that the program has transformed or got elsewhere.
std::string hide_secrets_in_log(std::string_view log, const Json& pod, const Json& secrets);

}  // namespace skerry::status
