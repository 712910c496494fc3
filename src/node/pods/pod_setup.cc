#include "node/pods/pod_setup.h"

#include <cassert>
#include <chrono>
#include <utility>
#include <vector>

#include "kube/api/volume_data.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/common/files.h"
#include "node/pods/confinement.h"
#include "node/pods/container_config.h"
#include "node/pods/container_form.h"
#include "node/pods/network_file_writer.h"
#include "node/pods/network_files.h"

namespace skerry::agent {
namespace {

// What a new pod's volumes refer to usually arrives within moments. Its absence is reported only after these delays.
constexpr milliseconds kUnresolvedStatusDelay(100), kUnresolvedEventDelay(3000);
// Whenever the agent starts, the pods are a moment ahead of their network.
constexpr seconds kNoNetworkEventDelay(10);

Json without_unused_volumes(Json pod) {
  Json &spec = pod["spec"], used = Json::array();
  for (const Json& volume : json::list_of(spec, "volumes"))
    if (is_volume_used(pod, json::str(volume, "name"))) used.push_back(volume);
  spec["volumes"] = std::move(used);
  return pod;
}

// Returns why a claim is refused because its data is lost, or an empty string. It uses only the drivers' last answers.
std::string lost_data_message(const PodSync& sync) {
  Json pod = without_unused_volumes(sync.pod), claims = Json::array();
  for (const Json& volume : json::list_of(pod["spec"], "volumes"))
    if (volume.contains("persistentVolumeClaim") || volume.contains("ephemeral")) claims.push_back(volume);
  if (claims.empty()) return "";
  pod["spec"]["volumes"] = std::move(claims);
  const auto mounted = sync.deps.volumes.set_up(pod, sync.facts, sync.deps.lookup());
  return !mounted && mounted.error().is(Reason::kGone) ? mounted.error().message : "";
}

// A container that has completed keeps its status.
void wait_for_volume_data(PodSync& sync, const std::string& why) {
  for (const auto* list : {&sync.model.inits, &sync.model.apps})
    for (const ContainerModel& container : *list) {
      const auto* last = sync.seen.newest(container.name);
      const bool restarts = container.policy == RestartPolicy::kAlways && container.kind != ContainerModel::Kind::kInit;
      if (!last || restarts || (container.policy != RestartPolicy::kNever && last->exit_code != 0))
        sync.waiting[container.name] = {api::volume_data::kWaitingReason, why};
    }
}

Result<runtime::SandboxInfo> run_pod_sandbox(const PodSync& sync, uint32_t attempt, const std::string& handler) {
  const AgentOptions& options = sync.deps.options;
  const std::string logs = sync.log_directory();
  TRY(make_directories(logs, 0755));
  auto config = make_sandbox_config(sync.pod, attempt, pod_hostname(sync.pod, options.cluster_domain), logs);
  config.handler = handler;
  TRY(check_sandbox(config));
  if (!config.host_ipc)
    config.shm_directory =
        sync.deps.volumes.kubelet_paths().tmpfs_directory(sync.uid(), "shm-" + std::to_string(attempt));
  note_requested_networks(sync.pod, config);
  if (options.pod_max_pids > 0) config.pod_resources.pids_limit = options.pod_max_pids;
  return sync.deps.runtime.run_sandbox(config);
}

std::vector<network::HostPort> host_port_mappings(const Json& pod) {
  std::vector<network::HostPort> ports;
  for (const char* list : {"initContainers", "containers"})
    for (const Json& container : json::array_or_empty(json::find(pod, {"spec", list})))
      for (const Json& port : json::list_of(container, "ports"))
        if (const int64_t host = json::integer(port, "hostPort"); host > 0)
          ports.push_back({json::str(port, "protocol", "TCP"), static_cast<uint16_t>(host),
                           static_cast<uint16_t>(json::integer(port, "containerPort")), json::str(port, "hostIP")});
  return ports;
}

}  // namespace

bool mounts_volume(const Json& container, const std::string& volume) {
  for (const char* list : {"volumeMounts", "volumeDevices"})
    for (const Json& entry : json::list_of(container, list))
      if (json::str(entry, "name") == volume) return true;
  return false;
}

bool is_volume_used(const Json& pod, const std::string& volume) {
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"})
    for (const Json& container : json::list_of(json::find(pod, "spec"), list))
      if (mounts_volume(container, volume)) return true;
  return false;
}

void SetupBackoff::fail(PodSync& sync, const std::string& reason, const std::string& message) {
  const MonoTime now = sync.deps.clock.mono();
  backoff_.next("", now);
  sync.record_event("Warning", reason, message);
  LOG_WARN("agent", "pod " << sync.model.full_name() << ": " << message);
  sync.requeue_after(backoff_.left("", now));
}

bool SetupBackoff::postpones(PodSync& sync) const {
  const milliseconds left = backoff_.left("", sync.deps.clock.mono());
  if (left.count() > 0) sync.requeue_after(left);
  return left.count() > 0;
}

bool VolumeSetup::prepare(PodSync& sync, bool stale) {
  if (!stale && !mounted_ && backoff_.postpones(sync)) {
    if (const std::string why = lost_data_message(sync); !why.empty()) wait_for_volume_data(sync, why);
    return false;
  }
  if (Status opened = sync.deps.plugins.open_for(sync.pod); !opened && !sync.seen.sandbox) {
    backoff_.fail(sync, "FailedMount", opened.error().message);
    return false;
  }
  if (!mounted_ || stale) mount(sync);
  return mounted_.has_value();
}

const MountedVolumes& VolumeSetup::mounted() const {
  assert(mounted_);
  return *mounted_;
}

void VolumeSetup::mount(PodSync& sync) {
  auto result = sync.deps.volumes.set_up(sync.pod, sync.facts, sync.deps.lookup());
  // Helm charts name Secrets that exist only if an option mounts them.
  if (!result && !result.error().is(Reason::kServiceUnavailable))
    result = sync.deps.volumes.set_up(without_unused_volumes(sync.pod), sync.facts, sync.deps.lookup());
  if (result) {
    if (!sync.seen.sandbox || !mounted_) backoff_.reset();
    mounted_ = std::move(*result);
    unresolved_since_.reset();
    return;
  }
  if (waits_for_references(sync, result.error())) return;
  backoff_.fail(sync, "FailedMount", result.error().message);
  if (result.error().is(Reason::kGone)) {
    wait_for_volume_data(sync, result.error().message);
    mounted_.reset();
  }
}

// Whether it is too early to treat the error as a failure. Whatever arrives queues a sync.
bool VolumeSetup::waits_for_references(PodSync& sync, const Error& error) {
  if (!error.is(Reason::kServiceUnavailable)) {
    unresolved_since_.reset();
    return false;
  }
  const MonoTime now = sync.deps.clock.mono();
  if (!unresolved_since_) unresolved_since_ = now;
  const auto waited = now - *unresolved_since_;
  if (waited >= kUnresolvedEventDelay) return false;
  sync.defer_status = !mounted_ && waited < kUnresolvedStatusDelay;
  const milliseconds limit = sync.defer_status ? kUnresolvedStatusDelay : kUnresolvedEventDelay;
  sync.requeue_after(std::chrono::duration_cast<milliseconds>(limit - waited) + milliseconds(5));
  return true;
}

bool SandboxSetup::create(PodSync& sync, uint32_t attempt) {
  if (sync.seen.sandbox && backoff_.postpones(sync)) return false;
  if (!json::boolean(sync.pod, {"spec", "hostNetwork"}) && !network_.get()) {
    wait_for_network(sync);
    return false;
  }
  const auto handler = runtime_handler(sync.pod, sync.deps.lookup());
  if (!handler && handler.error().is(Reason::kServiceUnavailable)) {
    for (const ContainerModel& container : sync.model.apps)
      sync.waiting[container.name] = {"ContainerCreating", handler.error().message};
    sync.requeue_after(seconds(5));
    return false;
  }
  if (!handler) return fail(sync, handler.error());
  if (const auto sandbox = run_pod_sandbox(sync, attempt, *handler); !sandbox) return fail(sync, sandbox.error());
  attached_ = detached_ = false;
  if (sync.seen.sandbox)
    sync.record_event("Normal", "SandboxChanged", "Pod sandbox changed, it will be killed and re-created.");
  return true;
}

void SandboxSetup::wait_for_network(PodSync& sync) {
  const MonoTime now = sync.deps.clock.mono();
  if (!no_network_since_) no_network_since_ = now;
  if (now - *no_network_since_ >= kNoNetworkEventDelay)
    sync.record_event("Warning", "NetworkNotReady",
                      "network is not ready: the node has no pod network yet (spec.podCIDR is not assigned)");
  sync.requeue_after(kNoNetworkEventDelay);
}

bool SandboxSetup::attach(PodSync& sync) {
  assert(sync.seen.sandbox_ready());
  const network::PodNetwork* network = network_.get();
  if (network != nullptr && !network->is_external() && (has_lost_interface(sync) || !network_fault_.empty()))
    attached_ = false;
  if (attached_) {
    if (files_stale_) files_stale_ = !write_network_files(sync);
    if (files_stale_) sync.requeue_after(seconds(30));
    network_status_.publish(sync);
    return true;
  }
  if (const runtime::SandboxInfo& sandbox = *sync.seen.sandbox; sandbox.config.host_network) {
    sync.set_pod_ips(sync.deps.options.node_ip.all());
    if (sandbox.ips.empty()) (void)sync.deps.runtime.set_sandbox_ips(sandbox.id, sync.facts.pod_ips);
  } else {
    const Result<bool> joined = join_pod_network(sync);
    if (!joined) return fail(sync, joined.error());
    if (!*joined) return false;
  }
  if (Status written = write_network_files(sync); !written) return fail(sync, written.error());
  attached_ = true;
  network_status_.publish(sync);
  backoff_.reset();
  return true;
}

// Whether it is too early to report a NetworkAttachmentDefinition as missing. Its arrival queues a sync.
bool SandboxSetup::waits_for_definition(PodSync& sync) {
  const MonoTime now = sync.deps.clock.mono();
  if (!no_definition_since_) no_definition_since_ = now;
  if (now - *no_definition_since_ >= kUnresolvedEventDelay) return false;
  sync.requeue_after(kUnresolvedEventDelay);
  return true;
}

// Returns false while the network or its policies are not ready.
Result<bool> SandboxSetup::join_pod_network(PodSync& sync) {
  network::PodNetwork* network = network_.get();
  if (!network) {
    sync.requeue_after(seconds(1));
    return false;
  }
  const runtime::SandboxInfo& sandbox = *sync.seen.sandbox;
  const std::vector<network::HostPort> ports = host_port_mappings(sync.pod);
  network->describe(sync.uid(), {sync.model.ns, sync.model.name, ports, manages_own_network(sync)});
  reserve_pod_ips(*network, sync.pod);
  const auto ips = network->attach(sync.uid(), sandbox.netns_path);
  // A failed ADD leaves a running pod without an interface, as after an interrupted `skerry killall`.
  if (network->is_external()) network_fault_ = !ips && has_containers_in_sandbox(sync) ? ips.error().message : "";
  if (!ips) return internal_error("failed to setup network for sandbox: " + ips.error().message);
  // Network policies must cover the addresses before any status shows them.
  const auto& apply_policies = sync.deps.options.admit_to_network;
  const Result<bool> covered = apply_policies ? apply_policies(sync.pod, *ips) : true;
  if (!covered) return covered.error();
  if (!*covered) {
    sync.requeue_after(milliseconds(50));
    return false;
  }
  if (!network->is_external()) {
    auto [listed, status] = attach_secondary_networks(sync, *ips);
    if (!status && status.error().is(Reason::kServiceUnavailable) && waits_for_definition(sync)) return false;
    // An unplugged adapter must not keep the containers of a running pod from restarting.
    network_fault_ = !status && has_containers_in_sandbox(sync) ? status.error().message : "";
    if (!network_fault_.empty()) sync.record_event("Warning", "NetworkNotReady", network_fault_);
    else if (!status) return status.error();
    network_status_.set(std::move(listed));
  }
  if (*ips != sandbox.ips) TRY(sync.deps.runtime.set_sandbox_ips(sandbox.id, *ips));
  sync.set_pod_ips(*ips);
  if (!ports.empty() && !ips->empty())
    if (Status set = network->set_host_ports(sync.uid(), join(*ips, ","), ports); !set)
      return internal_error("host ports: " + set.error().message);
  return true;
}

bool SandboxSetup::stop(PodSync& sync) {
  assert(sync.seen.sandbox_ready());
  const Status stopped = sync.deps.runtime.stop_sandbox(sync.seen.sandbox->id);
  if (!stopped) {
    LOG_WARN("agent", "cannot stop the sandbox of pod " << sync.model.full_name() << ": " << stopped.error().message);
    sync.requeue_after(seconds(1));
  }
  sync.seen.sandbox->state = runtime::SandboxState::kNotReady;
  attached_ = false;
  detach(sync);
  return stopped.has_value();
}

void SandboxSetup::release_addresses(const PodSync& sync) {
  if (!detached_) detach(sync);
}

void SandboxSetup::detach(const PodSync& sync) {
  const bool has_network = network_.get() != nullptr;
  detached_ = network_.detach(sync.uid()).has_value() && has_network;
}

// Always returns false.
bool SandboxSetup::fail(PodSync& sync, const Error& error) {
  backoff_.fail(sync, "FailedCreatePodSandBox", "Failed to create pod sandbox: " + error.message);
  return false;
}

}  // namespace skerry::agent
