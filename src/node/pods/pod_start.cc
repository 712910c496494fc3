// Pods: what it takes to get a container running: volumes, sandbox, network, image, configuration.
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "kube/api/volume_data.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/common/files.h"
#include "node/images/image_volumes.h"
#include "node/pods/confinement.h"
#include "node/pods/container_config.h"
#include "node/pods/env.h"
#include "node/pods/network_files.h"
#include "node/pods/pods.h"
#include "node/volumes/silence.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {
constexpr auto kServicesPatience = seconds(10);
// So long, what volumes refer to may be unknown without a status that says so, and without an event.
constexpr auto kUnknownQuiet = milliseconds(100);
constexpr auto kUnknownPatience = seconds(3);

bool mounts_volume(const Json& container, const std::string& volume) {
  for (const char* list : {"volumeMounts", "volumeDevices"})
    for (const Json& entry : json::list_of(container, list))
      if (json::str(entry, "name") == volume) return true;
  return false;
}

Json without_unused_volumes(Json pod) {
  Json &spec = pod["spec"], used = Json::array();
  for (const Json& volume : json::list_of(spec, "volumes")) {
    bool is_used = false;
    for (const char* list : {"initContainers", "containers", "ephemeralContainers"})
      for (const Json& c : json::list_of(spec, list)) is_used = is_used || mounts_volume(c, json::str(volume, "name"));
    if (is_used) used.push_back(volume);
  }
  spec["volumes"] = std::move(used);
  return pod;
}

// Why a claim of the pod is refused for its data; empty if none is. It only asks for the drivers' last answers.
std::string data_refusal_of(Volumes& volumes, const Json& pod, const PodFacts& facts, const Lookup& lookup) {
  Json part = without_unused_volumes(pod), claims = Json::array();
  for (const Json& volume : json::list_of(part["spec"], "volumes"))
    if (volume.contains("persistentVolumeClaim") || volume.contains("ephemeral")) claims.push_back(volume);
  if (claims.empty()) return "";
  part["spec"]["volumes"] = std::move(claims);
  const auto mounted = volumes.set_up(part, facts, lookup);
  return !mounted && mounted.error().is(Reason::kGone) ? mounted.error().message : "";
}

// The containers of a pod whose volume has lost its data. One that has completed keeps its status.
void wait_for_volume_data(const PodModel& model, const Observed& seen, const std::string& why,
                          std::map<std::string, Waiting>& waiting) {
  for (const auto* list : {&model.inits, &model.apps})
    for (const ContainerModel& container : *list) {
      const auto* last = seen.newest(container.name);
      const bool restarts = container.policy == RestartPolicy::kAlways && container.kind != ContainerModel::Kind::kInit;
      if (!last || restarts || (container.policy != RestartPolicy::kNever && last->exit_code != 0))
        waiting[container.name] = {api::volume_data::kWaitingReason, why};
    }
}

// The name of a volume of the container whose file server does not answer; empty: there is none.
std::string silent_volume_of(const Json& pod, const Json& container, const MountedVolumes& mounted) {
  for (const Json& volume : json::list_of(json::find(pod, "spec"), "volumes"))
    for (const char* kind : {"persistentVolumeClaim", "ephemeral", "nfs", "csi"}) {
      if (!volume.contains(kind)) continue;
      const auto path = mounted.paths.find(json::str(volume, "name"));
      if (path != mounted.paths.end() && mounts_volume(container, path->first) && !mount_answers(path->second))
        return path->first;
    }
  return "";
}

}  // namespace

Lookup Pods::lookup() const {
  return [this](const Reference& r) { return parts_.mirror.lookup(r); };
}

// Failed to prepare the pod as a whole: an event, and another try later.
void Pods::setup_failed(Pass& p, const std::string& reason, const std::string& message) {
  State& s = *p.state;
  const MonoTime now = parts_.clock.mono();
  s.setup.next("", now);
  tell(p.pod, "Warning", reason, message);
  LOG_WARN("agent", "pod " << p.model.full_name() << ": " << message);
  p.wake_after(s.setup.left("", now));
}

bool Pods::prepare_volumes(Pass& p) {
  State& s = *p.state;
  bool dirty;
  {
    std::lock_guard l(mutex_);
    dirty = s.volumes_dirty;
    s.volumes_dirty = false;
  }
  // What keeps failing waits, unless something it refers to has changed.
  if (const milliseconds left = s.setup.left("", parts_.clock.mono()); !dirty && !s.mounted && left.count() > 0) {
    if (const auto why = data_refusal_of(parts_.volumes, p.pod, p.facts, lookup()); !why.empty())
      wait_for_volume_data(p.model, p.seen, why, p.waiting);
    p.wake_after(left);
    return false;
  }
  if (Status opened = parts_.plugins.open_for(p.pod); !opened && !p.seen.sandbox) {
    setup_failed(p, "FailedMount", opened.error().message);
    return false;
  }
  if (!s.mounted || dirty) {
    auto mounted = parts_.volumes.set_up(p.pod, p.facts, lookup());
    // Charts name Secrets that are there only if an option mounts them.
    if (!mounted && !mounted.error().is(Reason::kServiceUnavailable))
      mounted = parts_.volumes.set_up(without_unused_volumes(p.pod), p.facts, lookup());
    if (mounted) {
      s.mounted = std::move(*mounted);
      s.volumes_unknown_since = {};
      if (!p.seen.sandbox) s.setup.reset("");
    } else {
      const std::string& message = mounted.error().message;
      // Not known yet is everyday for the first moments: whatever comes wakes us. Said aloud only if it lasts.
      const MonoTime mono = parts_.clock.mono();
      if (!mounted.error().is(Reason::kServiceUnavailable)) s.volumes_unknown_since = {};
      else if (s.volumes_unknown_since == MonoTime{}) s.volumes_unknown_since = mono;
      const auto waited = mono - s.volumes_unknown_since;
      if (s.volumes_unknown_since != MonoTime{} && waited < kUnknownPatience) {
        p.expecting = !s.mounted && waited < kUnknownQuiet;
        const std::chrono::nanoseconds limit = p.expecting ? kUnknownQuiet : milliseconds(kUnknownPatience);
        p.wake_after(std::chrono::duration_cast<milliseconds>(limit - waited) + milliseconds(5));
        return s.mounted.has_value();
      }
      setup_failed(p, "FailedMount", message);
      if (mounted.error().is(Reason::kGone)) {
        wait_for_volume_data(p.model, p.seen, message, p.waiting);
        s.mounted.reset();
      }
      return s.mounted.has_value();  // a running pod goes on with what it has
    }
  }
  return true;
}

bool Pods::make_sandbox(Pass& p, const Plan& plan) {
  State& s = *p.state;
  if (const milliseconds left = s.setup.left("", parts_.clock.mono()); p.seen.sandbox && left.count() > 0) {
    p.wake_after(left);
    return false;
  }
  const bool host_network = json::boolean(p.pod, {"spec", "hostNetwork"});
  network::PodNetwork* network;
  {
    std::lock_guard l(mutex_);
    network = network_;
  }
  if (!host_network && !network) {
    // At each start of the agent the pods are a moment ahead of their network: that is no news.
    constexpr seconds kUsualWait{10};
    const MonoTime now = parts_.clock.mono();
    if (!s.waits_for_network_since) s.waits_for_network_since = now;
    if (now - *s.waits_for_network_since >= kUsualWait)
      tell(p.pod, "Warning", "NetworkNotReady",
           "network is not ready: the node has no pod network yet (spec.podCIDR is not assigned)");
    p.wake_after(kUsualWait);  // set_network() comes first, usually
    return false;
  }
  const std::string directory = log_directory(p.pod);
  const auto handler = runtime_handler(p.pod, lookup());
  if (!handler && handler.error().is(Reason::kServiceUnavailable)) {
    for (auto& c : p.model.apps) p.waiting[c.name] = {"ContainerCreating", handler.error().message};
    p.wake_after(seconds(5));
    return false;
  }
  Status made = handler ? make_directories(directory, 0755) : Status(handler.error());
  if (made) {
    auto config =
        make_sandbox_config(p.pod, plan.sandbox_attempt, pod_hostname(p.pod, parts_.options.cluster_domain), directory);
    config.handler = *handler;
    if (parts_.options.pod_max_pids > 0) config.pod_resources.pids_limit = parts_.options.pod_max_pids;
    auto sandbox = parts_.runtime.run_sandbox(config);
    if (sandbox) {
      s.attached = false;
      if (p.seen.sandbox)
        tell(p.pod, "Normal", "SandboxChanged", "Pod sandbox changed, it will be killed and re-created.");
      return true;
    }
    made = sandbox.error();
  }
  setup_failed(p, "FailedCreatePodSandBox", "Failed to create pod sandbox: " + made.error().message);
  return false;
}

// The sandbox has its address, host ports and network files. Again after each start of the agent.
Status Pods::attach_network(Pass& p) {
  State& s = *p.state;
  if (s.attached) return {};
  auto fail = [&](const std::string& message) {
    setup_failed(p, "FailedCreatePodSandBox", "Failed to create pod sandbox: " + message);
    return internal_error(message);
  };
  const auto& sandbox = *p.seen.sandbox;
  if (sandbox.config.host_network) {
    p.facts.pod_ips = parts_.options.node_ip.all();
    if (sandbox.ips.empty()) (void)parts_.runtime.set_sandbox_ips(sandbox.id, p.facts.pod_ips);
  } else {
    network::PodNetwork* network;
    {
      std::lock_guard l(mutex_);
      network = network_;
    }
    if (!network) {
      p.wake_after(seconds(1));
      return Error(Reason::kServiceUnavailable, "no pod network yet");
    }
    std::vector<network::HostPort> ports;
    for (const char* list : {"initContainers", "containers"})
      for (auto& c : json::array_or_empty(json::find(p.pod, {"spec", list})))
        for (auto& port : json::array_or_empty(json::find(c, "ports")))
          if (auto host = json::integer(port, "hostPort"); host > 0)
            ports.push_back({json::str(port, "protocol", "TCP"), static_cast<uint16_t>(host),
                             static_cast<uint16_t>(json::integer(port, "containerPort")), json::str(port, "hostIP")});
    network->describe(p.model.uid, {p.model.ns, p.model.name, ports});
    claim_addresses(*network, p.pod);
    auto ips = network->attach(p.model.uid, sandbox.netns_path);
    if (!ips) return fail("failed to setup network for sandbox: " + ips.error().message);
    // Before anybody is told of its addresses: a pod that shows them has passed here.
    const Result<bool> admitted = parts_.options.admit_to_network ? parts_.options.admit_to_network(p.pod, *ips) : true;
    if (!admitted) return fail(admitted.error().message);
    if (!*admitted) {
      p.wake_after(milliseconds(50));
      return Error(Reason::kServiceUnavailable, "no network policies yet");
    }
    if (*ips != sandbox.ips)
      if (Status set = parts_.runtime.set_sandbox_ips(sandbox.id, *ips); !set) return fail(set.error().message);
    p.facts.pod_ips = *ips;
    if (!ports.empty() && !ips->empty())
      if (Status set = network->set_host_ports(p.model.uid, join(*ips, ","), ports); !set)
        return fail("host ports: " + set.error().message);
  }
  p.facts.pod_ip = p.facts.pod_ips.empty() ? "" : p.facts.pod_ips.front();
  s.ips = p.facts.pod_ips;
  if (Status written = write_network_files(p); !written) return fail(written.error().message);
  s.attached = true;
  s.setup.reset("");
  return {};
}

Status Pods::write_network_files(Pass& p) {
  const std::string directory = parts_.volumes.pod_directory(p.model.uid);
  TRY(make_directories(directory, 0750));
  auto host_file = [](const std::string& path) { return read_file(path, 1 << 20).value_or(std::string()); };
  TRY(write_file_in_place(directory + "/hosts", render_hosts(p.pod, p.facts.pod_ips, parts_.options.cluster_domain,
                                                             host_file("/etc/hosts"))));
  ClusterDns dns{parts_.options.cluster_dns, parts_.options.cluster_domain};
  TRY(write_file_in_place(directory + "/resolv.conf",
                          render_resolv_conf(p.pod, dns, host_file(parts_.options.resolv_conf))));
  std::string hostname = pod_hostname(p.pod, parts_.options.cluster_domain);
  if (json::boolean(p.pod, {"spec", "hostNetwork"})) hostname = parts_.options.hostname;
  TRY(write_file_in_place(directory + "/hostname", hostname + "\n"));
  return {};
}

std::vector<Json> Pods::services_for(const Json& pod) const {
  const Json& links = json::find(pod, {"spec", "enableServiceLinks"});
  const bool all = !links.is_boolean() || links.get<bool>();
  const std::string ns = json::str(pod, {"metadata", "namespace"});
  std::vector<Json> out;
  for (auto& service : parts_.mirror.source(api::kServices).all()) {
    const auto& m = service->meta();
    const bool kubernetes = m.ns == "default" && m.name == "kubernetes";
    if (kubernetes || (all && m.ns == ns)) out.push_back(service->json());
  }
  return out;
}

bool Pods::have_image(Pass& p, const Json& user, const std::string& container) {
  const auto image =
      images_.ensure(p.pod, user, 0, lookup(),
                     [this, pod = p.pod](auto& type, auto& reason, auto& text) { tell(pod, type, reason, text); });
  if (image.state == Images::Answer::State::kFailed) {
    p.waiting[container] = {image.reason, image.message};
    p.wake_after(image.retry_after);
  }
  return image.state == Images::Answer::State::kReady;
}

bool Pods::start_container(Pass& p, const std::string& name) {
  State& s = *p.state;
  const Json& container = find_container(p.pod, name);
  if (!container.is_object()) return false;
  auto wait = [&](std::string reason, std::string message) {
    p.waiting[name] = {std::move(reason), std::move(message)};
  };
  auto last = p.seen.newest(name);
  uint32_t attempt = last ? last->config.attempt + 1 : 0;
  if (!last) {
    // All trace of its container is lost, but it has run: an ephemeral container does so once.
    for (auto& c : json::array_or_empty(json::find(p.old_status, "ephemeralContainerStatuses")))
      if (json::str(c, "name") == name && !json::str(c, "containerID").empty()) return false;
    for (const char* list : {"containerStatuses", "initContainerStatuses"})
      for (auto& c : json::array_or_empty(json::find(p.old_status, list)))
        if (json::str(c, "name") == name && !json::str(c, "containerID").empty())
          attempt = static_cast<uint32_t>(json::integer(c, "restartCount")) + 1;
  }
  const DeviceGrant devices = parts_.devices.ask({p.pod, container, p.model.uid, p.seen.sandbox->id, attempt});
  if (!devices.problem.empty()) {
    tell(p.pod, "Warning", devices.reason, devices.problem);
    wait("ContainerCreating", devices.problem);
  }
  if (!devices.ready) return false;
  // In a new sandbox with its image still coming, an ended container is waited for, not shown as ended.
  auto image =
      images_.ensure(p.pod, container, attempt, lookup(),
                     [this, pod = p.pod, name](const std::string& type, const std::string& reason,
                                               const std::string& message) { tell(pod, type, reason, message, name); });
  if (image.state == Images::Answer::State::kPulling) return false;
  if (image.state == Images::Answer::State::kFailed) {
    wait(image.reason, image.message);
    p.wake_after(image.retry_after);
    return false;
  }
  for (auto& mount : json::list_of(container, "volumeMounts"))
    if (const Json volume = image_volume(p.pod, json::str(mount, "name")); volume.is_object())
      if (!have_image(p, volume, name)) return false;
  if (!s.report && !parts_.mirror.source(api::kServices).synced()) {
    p.wake_after(milliseconds(50));
    return false;
  }
  if (const std::string volume = silent_volume_of(p.pod, container, *s.mounted); !volume.empty()) {
    const std::string why = "the file server of volume " + in_quotes(volume) + " does not answer";
    tell(p.pod, "Warning", "FailedMount", why);
    wait("ContainerCreating", why);
    p.wake_after(seconds(10));
    return false;
  }
  std::optional<FairShares::Share> turn;
  if (has_volume_on_server(p.pod, lookup()) && !(turn = starts_on_servers_.take(p.model.ns, 1))) {
    wait("ContainerCreating", "other containers are waiting for the servers of their NFS or iSCSI volumes");
    p.wake_after(seconds(1));
    return false;
  }
  auto environment = make_environment(p.pod, container, p.facts, lookup(), services_for(p.pod), s.mounted->paths);
  Status started = {};
  std::string reason = "CreateContainerConfigError";
  if (!environment) {
    started = environment.error();
    if (started.error().is(Reason::kServiceUnavailable)) {
      p.wake_after(seconds(5));
      return false;
    }
  } else {
    started = create_and_start(p, container, attempt, image.image, *environment, devices);
    if (started) {
      images_.used(p.model.uid, name);
      // The first restart is at once, as in Kubernetes: the delay begins with it.
      if (last) {
        const auto end = s.ends.find(last->id);
        const MonoTime now = parts_.clock.mono();
        s.restarts.next(name, now, end == s.ends.end() ? now : end->second);
      }
      s.backoff_told.erase(name);
      return true;
    }
    reason = started.error().is(Reason::kInvalid) || started.error().is(Reason::kNotImplemented)
                 ? "CreateContainerConfigError"
             : started.error().is(Reason::kGone) ? "RunContainerError"
                                                 : "CreateContainerError";
  }
  tell(p.pod, "Warning", "Failed", "Error: " + started.error().message, name);
  wait(reason, started.error().message);
  if (reason == "RunContainerError") {
    // The runtime keeps it as an ended container where it can: then the next pass backs off as after a crash.
    s.restarts.next(name, parts_.clock.mono());
    images_.used(p.model.uid, name);
  }
  p.wake_after(seconds(10));
  return false;
}

// After a boot, names and Services come up while the first containers are made. Many a program that does not find its
// neighbour ends, so they start a moment later; it is too short to make another pass of it.
void Pods::wait_for_services() {
  std::unique_lock l(mutex_);
  services_changed_.wait_for(l, kServicesPatience, [&] { return services_up_ || stopped_ || !network_; });
}

// Errors: Invalid and NotImplemented for a configuration that cannot work, Gone for a container that could not be
// started.
Status Pods::create_and_start(Pass& p, const Json& container, uint32_t attempt, const runtime::ImageInfo& image,
                              const Environment& environment, const DeviceGrant& devices) {
  State& s = *p.state;
  const std::string name = json::str(container, "name"), directory = parts_.volumes.pod_directory(p.model.uid);
  ContainerInputs in{.pod = p.pod,
                     .container = container,
                     .attempt = attempt,
                     .image = image,
                     .environment = environment,
                     .machine = room_.machine,
                     .seccomp_directory = parts_.options.data_dir + "/seccomp",
                     .seccomp_default = parts_.options.seccomp_default};
  auto config = TRY(make_container_config(in));
  config.mounts = TRY(make_mounts(in, *s.mounted, parts_.volumes));
  TRY(add_volume_devices(container, *s.mounted, config.devices));
  TRY(apply_device_grant(devices, parts_.options.cdi_dirs, config));
  if (std::string target = json::str(container, "targetContainerName"); !target.empty()) {
    if (!p.seen.newest(target)) return Error(Reason::kInvalid, "unable to find target container " + target);
    config.target_pid_container = target;
  }
  if (const int64_t round = round_of(p.model, p.seen)) config.labels[kRoundLabel] = std::to_string(round);
  auto add = [&](const std::string& host, const std::string& inside, bool read_only = false) {
    if (std::none_of(config.mounts.begin(), config.mounts.end(),
                     [&](auto& m) { return clean_path(m.container_path) == clean_path(inside); }))
      config.mounts.push_back({.host_path = host, .container_path = inside, .read_only = read_only, .relabel = true});
  };
  add(directory + "/hosts", "/etc/hosts");
  add(directory + "/resolv.conf", "/etc/resolv.conf", config.read_only_rootfs);
  add(directory + "/hostname", "/etc/hostname", config.read_only_rootfs);
  if (auto path = json::str(container, "terminationMessagePath", "/dev/termination-log"); path.starts_with("/")) {
    TRY(make_directories(directory + "/containers/" + name, 0755));
    const std::string file = directory + "/containers/" + name + "/" + std::to_string(attempt);
    TRY(write_file_atomic(file, "", 0666));
    add(file, path);
  }
  const std::string logs = log_directory(p.pod);
  TRY(make_directories(logs + "/" + name, 0755));
  // A container of an interrupted try.
  for (auto& c : p.seen.containers)
    if (c.config.name == name && c.state == runtime::ContainerState::kCreated)
      (void)parts_.runtime.remove_container(c.id);
  auto id = parts_.runtime.create_container(p.seen.sandbox->id, config);
  if (!id) {
    mender_.suspect(image.id);
    return internal_error(id.error().message);
  }
  tell(p.pod, "Normal", "Created", "Container created", name);
  if (attempt == 0 && config.resources.memory_limit_bytes && !parts_.runtime.abilities().memory_limits)
    tell(p.pod, "Warning", "MemoryLimitNotEnforced", runtime::kNoMemoryController, name);
  // What runs is known to the agent's next life, however soon this one is killed; a second later, also if the power
  // goes. A sync takes some milliseconds on a good disk and a hundred times that on an SD card: no start waits for it.
  if (attempt == 0) parts_.mirror.flush();
  if (Status started = parts_.runtime.start_container(*id, [this] { wait_for_services(); }); !started) {
    auto now = parts_.runtime.container(*id);
    if (!now || now->state == runtime::ContainerState::kCreated) (void)parts_.runtime.remove_container(*id);
    return Error(Reason::kGone, started.error().message);
  }
  if (attempt == 0) parts_.mirror.sync_soon();
  tell(p.pod, "Normal", "Started", "Container started", name);
  const std::string links = parts_.options.log_dir + "/containers";
  if (make_directories(links, 0755)) {
    std::string link = links + "/" + p.model.name + "_" + p.model.ns + "_" + name + "-" + *id + ".log";
    if (::symlink((logs + "/" + config.log_path).c_str(), link.c_str()) != 0 && errno != EEXIST)
      LOG_DEBUG("agent", "cannot link " << link);
  }
  start_hook(p, Hook::kPostStart, name, *id, std::chrono::hours(24));
  return {};
}

}  // namespace skerry::agent
