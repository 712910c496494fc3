// Passes tls-min-version and tls-legacy-ciphers to lib/tls/policy.h.
#pragma once

#include "app/config/options.h"
#include "lib/base/result.h"

namespace skerry::app {

// Call it before the first connection.
Status use_tls_settings(const Options& options);

}  // namespace skerry::app
