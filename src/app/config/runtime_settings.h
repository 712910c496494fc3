// The settings that decide which RuntimeClasses a node can run: enable-runtime and runtime-handler.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "app/config/options.h"
#include "node/preflight/host_checks.h"
#include "node/runtime/handlers.h"

namespace skerry::app {

// Returns the handlers of both settings. BadRequest names the setting that is wrong.
Result<runtime::Handlers> runtime_handlers(const Options& options);

// Returns the labels that tell the scheduler which classes the node has enabled, and whether it has KVM.
std::map<std::string, std::string> runtime_labels(const Options& options);

// Returns the host checks that only the enabled classes need.
std::vector<const HostCheck*> runtime_host_checks(const Options& options);

}  // namespace skerry::app
