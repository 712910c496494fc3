// Sandboxes and containers as they stand on disk.
#pragma once

#include "lib/json/json.h"
#include "lib/os/files.h"
#include "node/runtime/runtime.h"

namespace skerry::runtime {

Json to_json(const SandboxConfig& config);
SandboxConfig sandbox_config_from_json(const Json& value);
Json to_json(const ContainerConfig& config);
ContainerConfig container_config_from_json(const Json& value);

// Records have a checksum (lib/base/checksum.h). Only those that an exit status depends on need a sync.
Status write_record(const std::string& path, const Json& record, os::Durability durability = os::Durability::kProcess);
Result<Json> read_record(const std::string& path);

int64_t to_ns(WallTime time);
WallTime from_ns(int64_t ns);

}  // namespace skerry::runtime
