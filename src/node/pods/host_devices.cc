#include "node/pods/host_devices.h"

#include <unistd.h>

#include "lib/base/strings.h"
#include "node/common/files.h"
#include "node/pods/pod_setup.h"

namespace skerry::agent {
namespace {

Json host_devices_of(const runtime::ContainerInfo* container) {
  if (container == nullptr || !container->config.labels.contains(kHostDevicesLabel)) return Json::object();
  return json::parse_json(container->config.labels.at(kHostDevicesLabel)).value_or(Json::object());
}

Error volume_error(const std::string& volume, const Error& cause) {
  return {Reason::kInvalid, "MountVolume.SetUp failed for volume " + in_quotes(volume) + " : " + cause.message};
}

}  // namespace

Result<std::string> resolve_host_paths(const PodSync& sync, const Json& container, MountedVolumes& volumes) {
  if (volumes.host_paths.empty()) return std::string();
  const bool is_first = !has_containers_in_sandbox(sync);
  const Json earlier = host_devices_of(sync.seen.newest(json::str(container, "name")));
  Json devices;
  for (const auto& [name, source] : volumes.host_paths) {
    if (!is_first && !mounts_volume(container, name)) continue;
    if (const Status checked = check_host_path(source); !checked && is_volume_used(sync.pod, name))
      return volume_error(name, checked.error());
  }
  for (const Json& mount : json::list_of(container, "volumeMounts")) {
    const auto source = volumes.host_paths.find(json::str(mount, "name"));
    if (source == volumes.host_paths.end()) continue;
    const std::string path = clean_path(source->second.path + "/" + json::str(mount, "subPath"));
    std::string needed = source->second.path;
    if (earlier.contains(path) || is_device_path(path)) {
      const std::string identity = device_identity(path);
      devices[path] = identity;
      if (!identity.empty()) continue;
      // Pods that use such a path as a directory share it. A flat name cannot lead through another pod's link.
      needed = volumes.stand_ins[path] = sync.deps.options.run_dir + kMissingDevicesDirectory + "/" + url_encode(path);
    }
    if (::access(needed.c_str(), F_OK) == 0) continue;
    if (const Status made = make_directories(needed, 0755); !made) return volume_error(source->first, made.error());
  }
  return devices.empty() ? "" : json::dump(devices);
}

std::vector<Plan::Kill> with_replaced_devices(const PodSync& sync) {
  std::vector<Plan::Kill> kills;
  for (const auto* list : {&sync.model.inits, &sync.model.apps})
    for (const ContainerModel& container : *list) {
      const auto* running = sync.seen.newest(container.name);
      if (running == nullptr || running->state != runtime::ContainerState::kRunning ||
          container.policy != RestartPolicy::kAlways || container.kind == ContainerModel::Kind::kInit ||
          !running->config.labels.contains(kHostDevicesLabel))
        continue;
      const Json devices = host_devices_of(running);
      for (const auto& device : devices.items()) {
        const std::string now = device_identity(device.key());
        if (now.empty() || device.value() == now) continue;
        kills.push_back({running->id, container.name,
                         "Container " + container.name + " will be restarted, because the device " + device.key() +
                             " was plugged in",
                         std::nullopt});
        break;
      }
    }
  return kills;
}

}  // namespace skerry::agent
