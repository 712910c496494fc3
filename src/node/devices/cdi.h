// The Container Device Interface: files in which a vendor says what a container needs to use a device.
//
// They are the administrator's and the drivers', and may run programs on the host. No pod names a device of them
// itself.
#pragma once

#include <string>
#include <vector>

#include "lib/json/json.h"
#include "node/runtime/runtime.h"

namespace skerry::agent {

struct CdiSpec {
  size_t rank;  // of its directory: the highest wins
  std::string path;
  Json value;
};
// *.json and *.yaml. What cannot be read is left out, with a line in the log.
std::vector<CdiSpec> read_cdi_specs(const std::vector<std::string>& directories);

Status inject_cdi_devices(const std::vector<CdiSpec>& specs, const std::vector<std::string>& names,
                          runtime::ContainerConfig& config);
// One containerEdits. It replaces variables, mounts and device nodes of the same name.
Status apply_cdi_edits(const Json& edits, runtime::ContainerConfig& config);

}  // namespace skerry::agent
