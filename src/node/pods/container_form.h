// Which containers of a pod are host programs or virtual machines, and how a host program's configuration differs from
// a container's (docs/workloads/mixed-workloads.md). `handler` is that of the pod's RuntimeClass. Pure.
#pragma once

#include <optional>
#include <string>

#include "lib/json/json.h"
#include "node/runtime/runtime.h"

namespace skerry::agent {

// Whether the container's image name stands for no image, so that nothing is pulled.
bool needs_no_image(const std::string& handler, const Json& container);
// Invalid if the image of a container or an image volume cannot be used with this handler.
Status check_image_name(const std::string& handler, const Json& user);

// `content` is empty if the container has no image.
runtime::ContainerForm container_form(const std::string& handler, const Json& pod, const std::string& container,
                                      std::optional<runtime::ImageContent> content);

// The image as the security context sees it: with the default user of the form.
runtime::ImageInfo with_default_user(runtime::ImageInfo image, runtime::ContainerForm form);

// Invalid if the pod's namespaces do not suit the handler.
Status check_sandbox(const runtime::SandboxConfig& sandbox);

// These complete the configuration of an ordinary container. Invalid names the field that cannot apply.
Status adapt_to_host_program(const runtime::ImageInfo& image, runtime::ContainerConfig& config);
Status adapt_to_raw_program(const Json& pod, const Json& container, runtime::ContainerConfig& config);

// Whether admission has added this volumeMount for the service account's token.
bool is_automatic_token_mount(const Json& mount);

}  // namespace skerry::agent
