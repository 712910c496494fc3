// What the settings say of how images travel (docs/edge/image-distribution.md).
#pragma once

#include <memory>

#include "app/config/options.h"
#include "control/apiserver/server.h"
#include "kube/layout/layout.h"
#include "node/runtime/registries.h"

namespace skerry::app {

runtime::RegistryOptions registry_options(const Options& options);
// Bytes a second; 0: no limit.
Result<uint64_t> pull_bandwidth(const Options& options);
// Has the server make differences, if it is to.
void serve_differences(apiserver::ServerOptions& server, const Options& options, const Layout& layout,
                       const Clock& clock);

}  // namespace skerry::app
