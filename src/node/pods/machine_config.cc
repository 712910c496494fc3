#include "node/pods/machine_config.h"

#include <unistd.h>

#include <algorithm>
#include <cmath>

#include "kube/api/quantity.h"
#include "kube/api/runtime_classes.h"
#include "lib/base/architecture.h"
#include "lib/base/strings.h"
#include "lib/resolver/host_files.h"
#include "node/pods/container_form.h"
#include "node/vm/guest_network.h"
#include "node/vm/kvm.h"
#include "node/vm/launch_plan.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

namespace classes = api::runtime_classes;

Error machine_cannot_have(const std::string& what) {
  return {Reason::kInvalid, "a virtual machine cannot have " + what};
}

// No program of the pod's choice may run in the container, which sees the node's /usr.
Status check_machine_fields(const Json& container, const runtime::ContainerConfig& config) {
  if (!config.command.empty() || !config.args.empty()) return machine_cannot_have("a command or args");
  if (config.privileged || !config.add_capabilities.empty())
    return machine_cannot_have("privileged or added capabilities, because QEMU runs unprivileged");
  if (config.user.uid == 0) return machine_cannot_have("runAsUser: 0, because QEMU runs unprivileged");
  for (const char* probe : {"startupProbe", "livenessProbe", "readinessProbe"})
    if (json::find(container, probe).contains("exec"))
      return machine_cannot_have("exec probes. Use httpGet or tcpSocket");
  for (const char* hook : {"postStart", "preStop"})
    if (json::find(container, {"lifecycle", hook}).contains("exec")) return machine_cannot_have("exec hooks");
  if (!config.hooks.empty() || config.devices.size() != json::list_of(container, "volumeDevices").size())
    return machine_cannot_have("devices of the node");
  return {};
}

bool is_disk_path(const std::string& path) {
  const std::string_view prefix = vm::kMoreDisksPrefix;
  return path == vm::kBootDiskPath || (path.starts_with(prefix) && path.find('/', prefix.size()) == std::string::npos);
}

const Json& volume_named(const Json& pod, const std::string& name) {
  for (const Json& volume : json::list_of(json::find(pod, "spec"), "volumes"))
    if (json::str(volume, "name") == name) return volume;
  return json::find(pod, "");
}

uint64_t whole_bytes(const api::Quantity& amount) {
  return static_cast<uint64_t>(std::clamp(amount.as_double(), 0.0, std::ldexp(1.0, 46)));
}

// Also gives the machine the identity of its boot claim, so that cloud-init does not take a moved machine for a new
// one.
vm::DiskVolume describe_disk(const MachineInputs& in, const Json& entry, const std::string& path,
                             vm::LaunchPlan& plan) {
  const std::string name = json::str(entry, "name");
  const Json& volume = volume_named(in.pod, name);
  vm::DiskVolume disk{.path = path};
  disk.capacity = whole_bytes(api::Quantity::from_json(json::find(volume, {"emptyDir", "sizeLimit"})));
  if (!volume.contains("persistentVolumeClaim") && !volume.contains("ephemeral")) return disk;
  if (const auto use = use_of(in.pod, volume, in.lookup)) {
    disk.capacity = whole_bytes(capacity_of(*use));
    if (path == vm::kBootDiskPath)
      plan.instance_id = in.sandbox.config.pod_namespace + "." + json::str(use->claim, {"metadata", "name"});
  }
  return disk;
}

// Leaves the container only its disks, its cloud-init data and its termination log.
Status plan_volumes(const MachineInputs& in, runtime::ContainerConfig& config, vm::LaunchPlan& plan) {
  const auto misplaced = [](const std::string& path) {
    return machine_cannot_have("a volume at " + in_quotes(path) +
                               ". Its volumes are at /disk, /disks/NAME and /cloud-init");
  };
  const Json& mounts = json::list_of(in.container, "volumeMounts");
  std::vector<runtime::Mount> kept;
  bool has_cloud_init = !config.image_ref.empty();
  plan.instance_id = in.sandbox.config.pod_namespace + "." + in.sandbox.config.pod_name;
  // The container's own mounts come first in the configuration, in their order.
  for (size_t i = 0; i < mounts.size(); ++i) {
    runtime::Mount mount = config.mounts.at(i);
    mount.container_path = clean_path(mount.container_path);
    if (is_disk_path(mount.container_path)) {
      plan.volumes.push_back(describe_disk(in, mounts[i], mount.container_path, plan));
      plan.volumes.back().read_only = mount.read_only;
    } else if (mount.container_path == vm::kCloudInitPath) {
      has_cloud_init = true;
    } else if (is_automatic_token_mount(mounts[i])) {
      continue;
    } else {
      return misplaced(mount.container_path);
    }
    kept.push_back(std::move(mount));
  }
  const Json& devices = json::list_of(in.container, "volumeDevices");
  for (size_t i = 0; i < devices.size(); ++i) {
    runtime::Device& device = config.devices.at(i);
    device.container_path = clean_path(device.container_path);
    if (!is_disk_path(device.container_path)) return misplaced(device.container_path);
    plan.volumes.push_back(describe_disk(in, devices[i], device.container_path, plan));
    plan.volumes.back().read_only = device.permissions == "r";
  }
  const std::string termination_log = json::str(in.container, "terminationMessagePath", vm::kTerminationLog);
  for (size_t i = mounts.size(); i < config.mounts.size(); ++i)
    if (config.mounts[i].container_path == termination_log)
      kept.push_back({.host_path = config.mounts[i].host_path, .container_path = vm::kTerminationLog, .relabel = true});
  config.mounts = std::move(kept);

  if (!has_cloud_init) plan.instance_id.clear();
  if (!config.image_ref.empty()) plan.image_path = runtime::kMachineImagePath;
  else if (std::ranges::count(plan.volumes, std::string(vm::kBootDiskPath), &vm::DiskVolume::path) == 0)
    return Error(Reason::kInvalid, "a virtual machine with image: none needs a volume at /disk");
  return {};
}

api::Quantity machine_resource(const MachineInputs& in, const char* resource) {
  for (const Json* owner : {&in.container, &json::find(in.pod, "spec")})
    for (const char* bound : {"limits", "requests"})
      if (const auto amount = api::Quantity::from_json(json::find(*owner, {"resources", bound, resource}));
          !amount.is_zero())
        return amount;
  return {};
}

Result<vm::Settings> machine_settings(const MachineInputs& in, int64_t overhead_bytes) {
  std::map<std::string, std::string> annotations;
  for (const auto& [key, value] : json::object_or_empty(json::find(in.pod, {"metadata", "annotations"})).items())
    if (key.starts_with(classes::kVmAnnotationPrefix) && key != classes::kVmImportAnnotation && value.is_string())
      annotations[key.substr(classes::kVmAnnotationPrefix.size())] = value.get<std::string>();
  vm::Settings settings = TRY(vm::parse_settings(annotations, kArchitecture != "amd64"));
  if (settings.accelerator != vm::Accelerator::kEmulation) {
    const Status kvm = vm::check_kvm();
    if (!kvm && settings.accelerator == vm::Accelerator::kKvm)
      return Error(Reason::kInvalid,
                   "KVM is not available on this node: " + kvm.error().message +
                       ". To allow slow emulation, annotate the pod with vm.skerry.io/accelerator: any");
    settings.accelerator = kvm ? vm::Accelerator::kKvm : vm::Accelerator::kEmulation;
  }
  TRY(vm::size_machine(settings, {.cpu_milli = machine_resource(in, "cpu").milli_value(),
                                  .memory_bytes = static_cast<int64_t>(whole_bytes(machine_resource(in, "memory"))),
                                  .overhead_bytes = overhead_bytes,
                                  .node_cpus = static_cast<int>(sysconf(_SC_NPROCESSORS_ONLN))}));
  return settings;
}

Result<vm::Lease> connect_guest(const MachineInputs& in, uid_t user) {
  const auto is_v4 = [](const std::string& ip) { return IpAddress::parse_v4(ip).has_value(); };
  const auto ip = std::ranges::find_if(in.sandbox.ips, is_v4);
  if (ip == in.sandbox.ips.end()) return Error(Reason::kInvalid, "a virtual machine needs a pod network with IPv4");
  vm::Lease lease = TRY(vm::route_pod_address_to_guest(in.sandbox.netns_path, *IpAddress::parse_v4(*ip), user));
  const auto resolv_conf = resolver::ResolvConf::parse(in.resolv_conf);
  for (const resolver::Address& server : resolv_conf.servers) lease.name_servers.push_back(server.ip);
  lease.search_domains = resolv_conf.searches;
  lease.hostname = in.sandbox.config.hostname;
  return lease;
}

Status plan_qemu(const MachineInputs& in, runtime::ContainerConfig& config, vm::LaunchPlan& plan) {
  const std::string qemu = TRY(vm::find_qemu());
  config.memory_overhead_bytes =
      static_cast<int64_t>(whole_bytes(api::Quantity::from_json(json::find(in.pod, {"spec", "overhead", "memory"}))));
  vm::Settings settings = TRY(machine_settings(in, config.memory_overhead_bytes));
  const vm::Arguments firmware = TRY(vm::firmware_arguments(settings));
  plan.lease = TRY(connect_guest(in, static_cast<uid_t>(*config.user.uid)));
  settings.mtu = plan.lease.mtu;
  plan.qemu = vm::machine_arguments(settings);
  plan.qemu.insert(plan.qemu.begin(), qemu);
  plan.qemu.insert(plan.qemu.end(), firmware.begin(), firmware.end());
  plan.disk_bus = settings.disk_bus;
  plan.board = settings.board;
  plan.mac = settings.mac;
  config.devices.push_back({"/dev/net/tun", "/dev/net/tun", "rw"});
  if (settings.accelerator == vm::Accelerator::kKvm) config.devices.push_back({"/dev/kvm", "/dev/kvm", "rw"});
  return {};
}

// The launcher opens disks of any owner, as a container's root would, unless the pod has dropped that capability.
void confine_launcher(const MachineInputs& in, runtime::ContainerConfig& config) {
  const bool may_override = std::ranges::none_of(config.drop_capabilities, [](const std::string& name) {
    return to_lower(name) == "all" || to_lower(name).ends_with("dac_override");
  });
  config.drop_capabilities = {"ALL"};
  if (may_override) config.add_capabilities = {"DAC_OVERRIDE"};
  config.no_new_privileges = true;
  config.user.uid = config.user.uid.value_or(in.default_user);
  config.user.gid = config.user.gid.value_or(in.default_user);
  config.user.supplemental_groups.push_back(in.default_user);
  config.read_only_rootfs = false;  // It holds only the changes to read-only disks.
  config.env.clear();
  config.working_dir = "/";
  config.stop_signal = "SIGTERM";
}

}  // namespace

Status adapt_to_machine(const MachineInputs& in, runtime::ContainerConfig& config) {
  TRY(check_machine_fields(in.container, config));
  confine_launcher(in, config);
  vm::LaunchPlan plan;
  TRY(plan_volumes(in, config, plan));
  plan.is_import = json::str(in.pod, {"metadata", "annotations", classes::kVmImportAnnotation}) == "true";
  if (!plan.is_import) TRY(plan_qemu(in, config, plan));
  config.command = {runtime::kOwnExecutablePath, vm::kLauncherCommand, vm::encode_plan(plan)};
  return {};
}

}  // namespace skerry::agent
