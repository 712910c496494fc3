// Handlers: OCI runtimes beside the embedded crun, for RuntimeClasses. They must take runc's command line.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/json/json.h"
#include "lib/os/cgroup.h"

namespace skerry::runtime {

using Handlers = std::map<std::string, std::string>;  // name -> program; empty: the embedded crun

// "NAME=/path/of/program", or "NAME=" for another name of the embedded crun.
Result<Handlers> parse_handlers(const std::vector<std::string>& settings);
// With "" and "crun", and the well-known ones that the machine has.
Handlers with_found_handlers(Handlers given);
// Whether crun serves while this default runtime is not installed. It isolates no less, and a pod may be the installer.
bool is_optional_default_handler(const std::string& name);

// Other runtimes cannot be told to leave control groups alone: they get ours, and our rules for devices.
void name_cgroup_in_spec(Json& config, const std::string& path, const std::vector<std::string>& device_rules);
// Removes what they made at `path` and below in those hierarchies of v1 that we do not use.
void remove_foreign_cgroups(const os::Cgroups& cgroups, const std::string& path);

}  // namespace skerry::runtime
