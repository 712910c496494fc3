// The entry point of Skerry's container image. It does for a node what the boot and the service manager do on a host.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::app {

// The image runs the executable under this name. Nothing here takes effect under another name.
inline constexpr std::string_view kContainerInitName = "skerry-init";

// If `args`, which begin with the command, start a node, this prepares the container's mounts and cgroups, and forks.
// The parent forwards signals and reaps orphans until the child exits, and returns the container's exit code.
// Returns nothing in the process that must run the command. Call it before the first thread is started.
std::optional<int> run_container_init(const std::vector<std::string>& args);

// Returns whether the init process has been asked to stop. Pods do not outlive the container.
bool is_container_stopping();

}  // namespace skerry::app
