// The Runtime of this machine: overlayfs, crun, a shim per pod.
//
// Below the data directory: images/, containers/<id>/ (state.json, exit, upper, work), sandboxes/<id>/sandbox.json,
// bin/. Below the run directory (gone after a reboot): netns/<id>, s/<id>/ (the shim's socket, /dev/shm),
// c/<id>/ (the bundle and the mounted root file system), crun/.
// Cgroups: /skerry-<instance>/kubepods/<cgroup_parent>/<container id> and /skerry-<instance>/shims.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "node/runtime/handlers.h"
#include "node/runtime/image_store.h"
#include "node/runtime/registries.h"
#include "node/runtime/runtime.h"

namespace skerry {
class MetricSet;
}

namespace skerry::runtime {

class Puller;

struct RuntimeOptions {
  std::string data_dir;                 // absolute
  std::string run_dir = "/run/skerry";  // absolute
  std::string instance = "default";
  std::string executable;  // Skerry's own; empty: this very program, also after an upgrade replaced its file
  std::string shim;        // make_runtime() sets it.
  std::string crun;        // empty: the embedded one, put into <data-dir>/bin
  Handlers handlers;
  std::string default_handler;             // For sandboxes that name none.
  std::vector<std::string> private_paths;  // Host programs see neither these nor the two directories above.
  RegistryOptions registries;
  std::string registries_file;   // registries.yaml, read again when it changes; empty: none
  Puller* puller = nullptr;      // outlives the runtime; null: images come from registries alone
  MetricSet* metrics = nullptr;  // Outlives the runtime; may be null.
};

// Adopts what an earlier process left: sandboxes whose shim answers go on; others are found ended.
Result<std::unique_ptr<Runtime>> make_runtime(const RuntimeOptions& options, const Clock& clock);

// What there is of an instance, whether skerry runs or not: lists, logs' places, exec, attach and dial work, through
// the pods' shims. Nothing is adopted, changed or taken away. NotFound where no node has run.
Result<std::unique_ptr<Runtime>> look_at_runtime(const RuntimeOptions& options, const Clock& clock);

// The root cgroup of an instance: "skerry-<instance>".
std::string root_cgroup(const std::string& instance);

// Kills every container and shim of the instance, unmounts, removes cgroups, network namespaces, the run directory
// and what the data directory knows of containers and sandboxes (images stay). Works without a running skerry;
// idempotent.
Status remove_everything(const RuntimeOptions& options);

}  // namespace skerry::runtime
