// The runtime's objects as the messages of protocol.h. One value serves both the short and the detailed message. Pure.
#pragma once

#include <string>

#include "lib/json/json.h"
#include "node/runtime/runtime.h"

namespace skerry::cri {

// `pod` is null if the node no longer knows it.
Json describe(const runtime::SandboxInfo& sandbox, const Json& pod);
Json describe(const runtime::ContainerInfo& container, const runtime::SandboxConfig& sandbox);
Json describe(const runtime::ImageInfo& image);
Json describe(const runtime::Stats& stats, const Json& container);

// In both, an ID may be abbreviated.
Json filtered(const Json& items, const Json& filter);
Result<Json> find_by_id(const Json& items, const std::string& id);

}  // namespace skerry::cri
