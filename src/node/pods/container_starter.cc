#include "node/pods/container_starter.h"

#include <unistd.h>

#include <algorithm>
#include <cassert>
#include <cerrno>
#include <utility>
#include <vector>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/tools.h"
#include "node/common/files.h"
#include "node/images/image_volumes.h"
#include "node/images/signature_gate.h"
#include "node/pods/confinement.h"
#include "node/pods/container_config.h"
#include "node/pods/container_form.h"
#include "node/pods/host_devices.h"
#include "node/pods/machine_config.h"
#include "node/pods/pod_setup.h"
#include "node/pods/pull_failure.h"
#include "node/runtime/security_modules.h"
#include "node/runtime/url_image.h"
#include "node/volumes/silence.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

// Returns the restart count of the next container of this name, or nothing if it must not run again.
std::optional<uint32_t> next_attempt_number(const PodSync& sync, const std::string& name) {
  if (const auto* last = sync.seen.newest(name)) return last->config.attempt + 1;
  // The runtime may have lost a container that the status still shows.
  const auto has_run = [&](const Json& status) {
    return json::str(status, "name") == name && !json::str(status, "containerID").empty();
  };
  for (const Json& status : json::list_of(sync.old_status, "ephemeralContainerStatuses"))
    if (has_run(status)) return std::nullopt;
  for (const char* list : {"initContainerStatuses", "containerStatuses"})
    for (const Json& status : json::list_of(sync.old_status, list))
      if (has_run(status)) return static_cast<uint32_t>(json::integer(status, "restartCount")) + 1;
  return 0;
}

Images::Tell pull_event_recorder(const PodSync& sync, const std::string& container) {
  return [events = &sync.deps.events, pod = sync.pod, container](const std::string& type, const std::string& reason,
                                                                 const std::string& message) {
    record_pod_event(*events, pod, type, reason, message, container);
  };
}

bool check_pull(PodSync& sync, const Json& user, const Images::Answer& answer, const std::string& waiter) {
  if (answer.pull_error)
    note_pull_failure(sync.pull_failure, runtime::image_to_show(json::str(user, "image")), *answer.pull_error);
  if (answer.state == Images::Answer::State::kFailed) {
    sync.waiting[waiter] = {answer.reason, answer.message};
    sync.requeue_after(answer.retry_after);
  }
  return answer.state == Images::Answer::State::kReady;
}

bool check_image_allowed(PodSync& sync, const std::string& handler, const Json& user, const std::string& waiter) {
  const Status allowed = check_image_name(handler, user);
  if (allowed) return true;
  sync.record_event("Warning", "InspectFailed", allowed.error().message, waiter);
  sync.waiting[waiter] = {"InvalidImageName", allowed.error().message};
  return false;
}

// The environment lists Services. A local pod must start even if the node has never reached a server.
bool check_services_known(PodSync& sync) {
  if (sync.local || sync.deps.mirror.source(api::kServices).synced()) return true;
  sync.requeue_after(milliseconds(50));
  return false;
}

std::vector<Json> linked_services(const PodSync& sync) {
  const Json& links = json::find(sync.pod, {"spec", "enableServiceLinks"});
  const bool enabled = !links.is_boolean() || links.get<bool>();
  std::vector<Json> services;
  for (const api::ObjectPtr& service : sync.deps.mirror.source(api::kServices).all()) {
    const api::Meta& meta = service->meta();
    const bool is_api = meta.ns == "default" && meta.name == "kubernetes";
    if (is_api || (enabled && meta.ns == sync.model.ns)) services.push_back(service->json());
  }
  return services;
}

// Returns the name of a volume of the container whose file server does not respond, or an empty string.
std::string unresponsive_volume(const Json& pod, const Json& container, const MountedVolumes& mounted) {
  for (const Json& volume : json::list_of(json::find(pod, "spec"), "volumes"))
    for (const char* kind : {"persistentVolumeClaim", "ephemeral", "nfs", "csi"}) {
      if (!volume.contains(kind)) continue;
      const auto path = mounted.paths.find(json::str(volume, "name"));
      if (path != mounted.paths.end() && mounts_volume(container, path->first) && !mount_answers(path->second))
        return path->first;
    }
  return "";
}

// Mounts the network files and the termination log, unless the container has its own mounts at their paths.
Status mount_managed_files(const std::string& directory, const ContainerInputs& inputs,
                           runtime::ContainerConfig& config) {
  const auto add = [&](const std::string& host, const std::string& inside, bool read_only = false) {
    const auto is_there = [&](const runtime::Mount& mount) {
      return clean_path(mount.container_path) == clean_path(inside);
    };
    if (std::ranges::none_of(config.mounts, is_there))
      config.mounts.push_back({.host_path = host, .container_path = inside, .read_only = read_only, .relabel = true});
  };
  add(directory + "/hosts", "/etc/hosts");
  add(directory + "/resolv.conf", "/etc/resolv.conf", config.read_only_rootfs);
  add(directory + "/hostname", "/etc/hostname", config.read_only_rootfs);
  const std::string path = json::str(inputs.container, "terminationMessagePath", "/dev/termination-log");
  if (!path.starts_with("/")) return {};
  const std::string messages = directory + "/containers/" + json::str(inputs.container, "name");
  TRY(make_directories(messages, 0755));
  const std::string file = messages + "/" + std::to_string(inputs.attempt);
  TRY(write_file_atomic(file, "", 0666));
  add(file, path);
  return {};
}

Result<runtime::ContainerForm> find_form(const PodSync& sync, const std::string& name,
                                         const runtime::ImageInfo& image) {
  const std::string& handler = sync.seen.sandbox->config.handler;
  if (handler.empty()) return runtime::ContainerForm::kContainer;
  std::optional<runtime::ImageContent> content;
  if (!image.id.empty()) content = TRY(sync.deps.runtime.image_content(image.id));
  const runtime::ContainerForm form = container_form(handler, sync.pod, name, content);
  if (form == runtime::ContainerForm::kContainer && !content)
    return Error(Reason::kInvalid, "only a pod's first container is a virtual machine, so this one needs an image");
  return form;
}

Status adapt_to_form(const PodSync& sync, const ContainerInputs& inputs, runtime::ContainerConfig& config) {
  if (config.form == runtime::ContainerForm::kHostProgram) return adapt_to_host_program(inputs.image, config);
  if (config.form == runtime::ContainerForm::kRawProgram)
    return adapt_to_raw_program(sync.pod, inputs.container, config);
  if (config.form != runtime::ContainerForm::kVirtualMachine) return {};
  runtime::SandboxInfo sandbox = *sync.seen.sandbox;
  sandbox.ips = sync.facts.pod_ips;
  const std::string resolv_conf = TRY(read_file(sync.deps.volumes.pod_directory(sync.uid()) + "/resolv.conf", 1 << 20));
  return adapt_to_machine({sync.pod, inputs.container, sandbox, static_cast<uid_t>(inputs.image.uid.value_or(0)),
                           resolv_conf, sync.deps.lookup()},
                          config);
}

void link_container_log(const PodSync& sync, const runtime::ContainerConfig& config, const std::string& id) {
  if (!make_directories(sync.deps.options.log_dir + "/containers", 0755)) return;
  const std::string target = sync.log_directory() + "/" + config.log_path, link = sync.log_link(config.name, id);
  if (::symlink(target.c_str(), link.c_str()) != 0 && errno != EEXIST) LOG_DEBUG("agent", "cannot link " << link);
}

const char* launch_failure_reason(const Error& error) {
  if (error.is(Reason::kInvalid) || error.is(Reason::kNotImplemented)) return "CreateContainerConfigError";
  return error.is(Reason::kGone) ? "RunContainerError" : "CreateContainerError";
}

void report_start_failure(PodSync& sync, const std::string& name, const char* reason, const Error& error) {
  sync.record_event("Warning", "Failed", "Error: " + error.message, name);
  sync.waiting[name] = {reason, error.message};
  sync.requeue_after(seconds(10));
}

// Like containerd, it does without if the host has no parser. A host that is itself a container may refuse the profile.
void add_default_apparmor(const PodSync& sync, const Json& container, runtime::ContainerConfig& config) {
  if (!runtime::has_apparmor() || !os::has_tool("apparmor_parser")) return;
  const api::ObjectPtr node = sync.deps.mirror.source(api::kNodes).get(sync.deps.options.node_name);
  if (!node || !gets_default_apparmor(sync.pod, container, node->json())) return;
  const Status loaded =
      runtime::need_apparmor_profile(runtime::kDefaultAppArmorProfile, sync.deps.volumes.pod_directory(sync.uid()));
  if (loaded) config.apparmor_profile = runtime::kDefaultAppArmorProfile;
  else
    sync.record_event("Warning", "AppArmor",
                      "The container runs without the default profile: " + loaded.error().message, config.name);
}

}  // namespace

ContainerStarter::ContainerStarter(const PodDependencies& deps, NetworkGate& network, ImageRepair& image_repair,
                                   EnqueuePod enqueue)
    : network_(network),
      image_repair_(image_repair),
      enqueue_(std::move(enqueue)),
      images_(deps.runtime, deps.pulls, deps.clock, enqueue_) {}

std::optional<std::string> ContainerStarter::start(PodSync& sync, const std::string& name,
                                                   const MountedVolumes& volumes, RestartBackoff& backoff) {
  assert(sync.seen.sandbox_ready());
  const Json& container = find_container(sync.pod, name);
  const std::optional<uint32_t> number = next_attempt_number(sync, name);
  if (!container.is_object() || !number) return std::nullopt;
  Attempt attempt{.name = name, .container = container, .volumes = volumes, .number = *number};
  const bool ready = gather_devices(sync, attempt) && gather_host_paths(sync, attempt) &&
                     gather_images(sync, attempt) && check_services_known(sync) && verify_images(sync, attempt) &&
                     check_remote_volumes(sync, attempt) && gather_environment(sync, attempt);
  if (!ready) return std::nullopt;

  const Result<std::string> id = launch(sync, attempt);
  if (id) {
    images_.used(sync.uid(), name);
    backoff.started(sync, name);
    return *id;
  }
  report_start_failure(sync, name, launch_failure_reason(id.error()), id.error());
  if (id.error().is(Reason::kGone)) {
    // The runtime keeps it as an exited container if it can, and the next sync then backs off as after a crash.
    images_.used(sync.uid(), name);
    backoff.failed_to_start(name, sync.deps.clock.mono());
  }
  return std::nullopt;
}

bool ContainerStarter::pull_once(PodSync& sync, const Json& user, const std::string& waiter) {
  runtime::ImageInfo image;
  return pull_unverified(sync, user, waiter, image) && verify_image(sync, user, waiter, image);
}

bool ContainerStarter::pull_unverified(PodSync& sync, const Json& user, const std::string& waiter,
                                       runtime::ImageInfo& image) {
  // A standby pod has no sandbox.
  const auto handler =
      sync.seen.sandbox ? sync.seen.sandbox->config.handler : runtime_handler(sync.pod, sync.deps.lookup());
  if (!handler && handler.error().is(Reason::kServiceUnavailable)) return false;  // Its arrival queues a sync.
  if (needs_no_image(handler.value_or(""), user)) return true;
  if (!check_image_allowed(sync, handler.value_or(""), user, waiter)) return false;
  const Images::Answer answer = images_.ensure(sync.pod, user, 0, sync.deps.lookup(), pull_event_recorder(sync, ""));
  image = answer.image;
  return check_pull(sync, user, answer, waiter);
}

bool ContainerStarter::verify_image(PodSync& sync, const Json& user, const std::string& waiter,
                                    const runtime::ImageInfo& image) {
  if (sync.deps.signatures == nullptr || image.id.empty()) return true;
  const bool is_restart = next_attempt_number(sync, waiter).value_or(0) > 0;
  const auto wake = [this, uid = sync.uid()] { enqueue_(uid); };
  return check_pull(sync, user, sync.deps.signatures->check({sync.pod, user, image, is_restart, wake}), waiter);
}

// The policies arrive with the Services, so those must be known first.
bool ContainerStarter::verify_images(PodSync& sync, const Attempt& attempt) {
  for (const auto& [volume, image] : attempt.volume_images)
    if (!verify_image(sync, image_volume(sync.pod, volume), attempt.name, image)) return false;
  return verify_image(sync, attempt.container, attempt.name, attempt.image);
}

bool ContainerStarter::gather_devices(PodSync& sync, Attempt& attempt) {
  attempt.devices =
      sync.deps.devices.ask({sync.pod, attempt.container, sync.uid(), sync.seen.sandbox->id, attempt.number});
  if (const std::string& problem = attempt.devices.problem; !problem.empty()) {
    sync.record_event("Warning", attempt.devices.reason, problem);
    sync.waiting[attempt.name] = {"ContainerCreating", problem};
  }
  return attempt.devices.ready;
}

bool ContainerStarter::gather_host_paths(PodSync& sync, Attempt& attempt) {
  auto devices = resolve_host_paths(sync, attempt.container, attempt.volumes);
  if (devices) {
    attempt.host_devices = std::move(*devices);
    return true;
  }
  sync.record_event("Warning", "FailedMount", devices.error().message);
  sync.waiting[attempt.name] = {"ContainerCreating", devices.error().message};
  sync.requeue_after(seconds(5));
  return false;
}

bool ContainerStarter::gather_images(PodSync& sync, Attempt& attempt) {
  const std::string& handler = sync.seen.sandbox->config.handler;
  if (!needs_no_image(handler, attempt.container)) {
    if (!check_image_allowed(sync, handler, attempt.container, attempt.name)) return false;
    Images::Answer answer = images_.ensure(sync.pod, attempt.container, attempt.number, sync.deps.lookup(),
                                           pull_event_recorder(sync, attempt.name));
    if (!check_pull(sync, attempt.container, answer, attempt.name)) return false;
    attempt.image = std::move(answer.image);
  }
  for (const Json& mount : json::list_of(attempt.container, "volumeMounts")) {
    const std::string name = json::str(mount, "name");
    const Json volume = image_volume(sync.pod, name);
    if (volume.is_object() && !pull_unverified(sync, volume, attempt.name, attempt.volume_images[name])) return false;
  }
  return true;
}

bool ContainerStarter::check_remote_volumes(PodSync& sync, Attempt& attempt) {
  if (const std::string volume = unresponsive_volume(sync.pod, attempt.container, attempt.volumes); !volume.empty()) {
    const std::string why = "the file server of volume " + in_quotes(volume) + " does not answer";
    sync.record_event("Warning", "FailedMount", why);
    sync.waiting[attempt.name] = {"ContainerCreating", why};
    sync.requeue_after(seconds(10));
    return false;
  }
  if (!has_volume_on_server(sync.pod, sync.deps.lookup())) return true;
  attempt.slot = remote_volume_slots_.take(sync.model.ns, 1);
  if (attempt.slot) return true;
  sync.waiting[attempt.name] = {"ContainerCreating",
                                "other containers are waiting for the servers of their NFS or iSCSI volumes"};
  sync.requeue_after(seconds(1));
  return false;
}

bool ContainerStarter::gather_environment(PodSync& sync, Attempt& attempt) {
  auto environment = make_environment(sync.pod, attempt.container, sync.facts, sync.deps.lookup(),
                                      linked_services(sync), attempt.volumes.paths);
  if (environment) {
    attempt.environment = std::move(*environment);
    for (const std::string& warning : altered_variables(attempt.environment))
      sync.record_event("Warning", "BinaryEnvironmentVariable", warning, attempt.name);
    return true;
  }
  if (environment.error().is(Reason::kServiceUnavailable)) sync.requeue_after(seconds(5));
  else report_start_failure(sync, attempt.name, "CreateContainerConfigError", environment.error());
  return false;
}

Result<runtime::ContainerConfig> ContainerStarter::configure(const PodSync& sync, const Attempt& attempt) {
  const AgentOptions& options = sync.deps.options;
  const runtime::ContainerForm form = TRY(find_form(sync, attempt.name, attempt.image));
  const runtime::ImageInfo image = with_default_user(attempt.image, form);
  const ContainerInputs inputs{.pod = sync.pod,
                               .container = attempt.container,
                               .attempt = attempt.number,
                               .image = image,
                               .environment = attempt.environment,
                               .machine = sync.capacity.machine,
                               .seccomp_directory = options.data_dir + "/seccomp",
                               .seccomp_default = options.seccomp_default};
  auto config = TRY(make_container_config(inputs));
  config.form = form;
  if (!attempt.host_devices.empty()) config.labels[kHostDevicesLabel] = attempt.host_devices;
  config.mounts = TRY(make_mounts(inputs, attempt.volumes, sync.deps.volumes));
  // A tag can move to another image between its verification and the mount.
  for (const auto& [volume, verified] : attempt.volume_images)
    for (runtime::Mount& mount : config.mounts)
      if (mount.image == json::str(image_volume(sync.pod, volume), "image")) mount.image = verified.id;
  TRY(add_volume_devices(attempt.container, attempt.volumes, config.devices));
  TRY(apply_device_grant(attempt.devices, options.cdi_dirs, config));
  if (const std::string target = json::str(attempt.container, "targetContainerName"); !target.empty()) {
    if (!sync.seen.newest(target)) return Error(Reason::kInvalid, "unable to find target container " + target);
    if (sync.seen.newest(target)->config.form == runtime::ContainerForm::kVirtualMachine)
      return Error(Reason::kInvalid, "container " + target + " is a virtual machine, which cannot be a target");
    config.target_pid_container = target;
  }
  if (const int64_t round = round_of(sync.model, sync.seen)) config.labels[kRoundLabel] = std::to_string(round);
  TRY(mount_managed_files(sync.deps.volumes.pod_directory(sync.uid()), inputs, config));
  TRY(adapt_to_form(sync, inputs, config));
  if (form == runtime::ContainerForm::kContainer) add_default_apparmor(sync, attempt.container, config);
  return config;
}

Result<std::string> ContainerStarter::create(const PodSync& sync, const Attempt& attempt,
                                             const runtime::ContainerConfig& config) {
  TRY(make_directories(sync.log_directory() + "/" + attempt.name, 0755));
  // An interrupted attempt may have left a container that was never started.
  for (const runtime::ContainerInfo& old : sync.seen.containers)
    if (old.config.name == attempt.name && old.state == runtime::ContainerState::kCreated)
      (void)sync.deps.runtime.remove_container(old.id);
  auto id = sync.deps.runtime.create_container(sync.seen.sandbox->id, config);
  if (!id) {
    if (!attempt.image.id.empty()) image_repair_.suspect(attempt.image.id);
    return internal_error(id.error().message);
  }
  sync.record_event("Normal", "Created", "Container created", attempt.name);
  if (attempt.number == 0 && config.resources.memory_limit_bytes && !sync.deps.runtime.abilities().memory_limits)
    sync.record_event("Warning", "MemoryLimitNotEnforced", runtime::kNoMemoryController, attempt.name);
  return id;
}

// Fails with Invalid or NotImplemented if the configuration cannot work, and with Gone if the container did not start.
Result<std::string> ContainerStarter::launch(const PodSync& sync, const Attempt& attempt) {
  const PodDependencies& deps = sync.deps;
  const runtime::ContainerConfig config = TRY(configure(sync, attempt));
  std::string id = TRY(create(sync, attempt, config));
  // The pod is committed before it first runs, so that it is known after a crash of the agent. The fsync that protects
  // it from a power cut follows within a second. That can take hundreds of milliseconds on an SD card, so no start
  // waits.
  if (attempt.number == 0) deps.mirror.flush();
  if (Status started = deps.runtime.start_container(id, [this] { network_.wait_for_services(); }); !started) {
    const auto left = deps.runtime.container(id);
    if (!left || left->state == runtime::ContainerState::kCreated) (void)deps.runtime.remove_container(id);
    return Error(Reason::kGone, started.error().message);
  }
  if (attempt.number == 0) deps.mirror.sync_soon();
  sync.record_event("Normal", "Started", "Container started", attempt.name);
  link_container_log(sync, config, id);
  return id;
}

}  // namespace skerry::agent
