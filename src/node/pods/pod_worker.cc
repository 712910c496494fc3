#include "node/pods/pod_worker.h"

#include <algorithm>
#include <cassert>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "kube/api/pod_conditions.h"
#include "kube/api/standby.h"
#include "node/common/node_metrics.h"
#include "node/pods/host_devices.h"
#include "node/pods/pod_cleanup.h"
#include "node/pods/standby.h"
#include "node/pods/termination_message.h"
#include "node/runtime/mount_order.h"

namespace skerry::agent {
namespace {

// A sync plans again after each start, so a simple pod starts in one sync. The limit lets other pods have the thread.
constexpr int kMaxRoundsPerSync = 4;
constexpr std::chrono::hours kPostStartTimeout(24);

Observed observe_runtime(runtime::Runtime& runtime, const std::string& uid) {
  Observed seen;
  seen.containers = runtime.pod_containers(uid);
  for (const runtime::SandboxInfo& sandbox : runtime.list_sandboxes()) {
    if (sandbox.config.pod_uid != uid) continue;
    if (!seen.sandbox || sandbox.config.attempt >= seen.sandbox->config.attempt) seen.sandbox = sandbox;
  }
  return seen;
}

std::vector<std::string> sandbox_ips(const runtime::SandboxInfo& sandbox, const AgentOptions& options) {
  if (sandbox.config.host_network) return options.node_ip.all();
  if (sandbox.ips.empty() && !sandbox.ip.empty()) return {sandbox.ip};
  return sandbox.ips;
}

std::string read_termination_message(const PodSync& sync, const runtime::ContainerInfo& exited, const Json& spec) {
  const std::string attempt = exited.config.name + "/" + std::to_string(exited.config.attempt);
  TerminationFiles files{.message = sync.deps.volumes.pod_directory(sync.uid()) + "/containers/" + attempt, .log = ""};
  const auto dev = std::ranges::find_if(exited.config.mounts, runtime::is_shared_dev);
  if (dev != exited.config.mounts.end() &&
      json::str(spec, "terminationMessagePath", "/dev/termination-log") == "/dev/termination-log")
    files.message = take_shared_termination_log(dev->host_path, files.message);
  if (json::str(spec, "terminationMessagePolicy") == "FallbackToLogsOnError" && exited.exit_code != 0)
    files.log = sync.log_directory() + "/" + attempt + ".log";
  return termination_message(files, termination_share(sync.pod));
}

}  // namespace

PodWorker::PodWorker(const Shared& shared, api::ObjectPtr pod, Report report)
    : shared_(shared), report_(std::move(report)), record_(std::make_shared<PodRecord>(std::move(pod))) {}

PodWorker::SyncResult PodWorker::sync(const PodRecord::Snapshot& desired) {
  if (purged_ && !desired.removed) return {};  // The server has yet to delete the object.
  const api::Meta& meta = desired.pod->meta();
  const auto timer = shared_.deps.options.metrics->time_pod_sync(meta.uid, desired.removed || meta.deleting);
  PodSync sync(shared_.deps, shared_.capacity, desired);
  sync.local = report_ != nullptr;
  if (api::is_standby(sync.pod) && !sync.was_reported()) return stand_by(sync);
  if (sync.removed || admit(sync)) return run(sync);
  return {.purged = sync.deleting && purge(sync)};
}

PodWorker::SyncResult PodWorker::stand_by(PodSync& sync) {
  if (sync.leaving()) return {.purged = purge(sync)};
  send_status(sync, make_bytes(json::dump(sync_standby_pod(sync, shared_.starter, shared_.admission.pressure()))));
  return {.requeue_after = sync.requeue.value_or(milliseconds(0))};
}

bool PodWorker::admit(const PodSync& sync) {
  if (admitted_ != Admitted::kUndecided) return admitted_ == Admitted::kYes;
  const PodAdmission::Verdict verdict = shared_.admission.admit(sync);
  if (verdict.admitted) {
    admitted_ = Admitted::kYes;
  } else if (verdict.rejection) {
    admitted_ = Admitted::kNo;
    failure_ = verdict.rejection;
    sync.record_event("Warning", failure_->reason, failure_->message);
    publish_status(sync, rejected_status(sync.pod, sync.old_status, *failure_, sync.deps.clock.now()));
  }
  return verdict.admitted;
}

PodWorker::SyncResult PodWorker::run(PodSync& sync) {
  assert(admitted_ == Admitted::kYes || sync.removed);
  if (!fencing_.enforce(sync, [&] { observe(sync); })) return {};
  resize_.allocate(sync, shared_.admission);
  stop_requests_.accept(sync, fencing_.stop_request(), failure_);

  const Plan plan = converge(sync);
  observe(sync);
  track_containers(sync);
  const bool stopped = plan.stop_sandbox && (!sync.seen.sandbox_ready() || sandbox_.stop(sync));

  report(sync, plan);  // It reads the termination messages, which the cleanup removes.
  const bool purged = stopped && clean_up(sync);
  if (const auto delay = fencing_.next_check()) sync.requeue_after(*delay);
  return {.requeue_after = sync.requeue.value_or(milliseconds(0)), .purged = purged};
}

// Returns the plan of the last round.
Plan PodWorker::converge(PodSync& sync) {
  for (int round = 1;; ++round) {
    sync.waiting.clear();
    sync.pull_failure.reset();
    sync.requeue.reset();
    sync.defer_status = false;
    observe(sync);
    if (sync.deps.volumes.take_fenced(sync.uid()) || fencing_.stop_request()) restart_backoff_.fenced(sync.seen);
    check_active_deadline(sync);
    sync.ending = sync.leaving() || failure_ || sync.was_terminal();
    if (!sync.ending && !sync.stop_request) {
      if (hooks_.repeat_interrupted(sync, kPostStartTimeout)) observe(sync);
      replace_outdated(sync);
    }
    Plan plan = plan_round(sync);
    if (!act(sync, plan) || round == kMaxRoundsPerSync) return plan;
  }
}

void PodWorker::observe(PodSync& sync) {
  sync.seen = observe_runtime(sync.deps.runtime, sync.uid());
  sync.seen.lost = lost_containers(sync.old_status, sync.seen);
  if (sync.seen.sandbox_ready()) sync.set_pod_ips(sandbox_ips(*sync.seen.sandbox, sync.deps.options));
  hooks_.observe(sync.seen);
  interruptions_.observe(sync);
  restart_backoff_.observe(sync.seen, sync.deps.clock.mono());
  observe_probes(sync);
  report_machine_failure(sync);
}

void PodWorker::observe_probes(PodSync& sync) const {
  for (const runtime::ContainerInfo& container : sync.seen.containers) {
    if (container.state != runtime::ContainerState::kRunning) continue;
    const Json& spec = find_container(sync.pod, container.config.name);
    if (!spec.is_object()) continue;
    ProbeView view = shared_.probes.view(sync.uid(), sync.old_status, spec, container.id);
    if (sync.seen.hook_running.contains(container.id)) view.started = view.ready = false;
    if (stopper_.is_stopping(container.id)) {
      view.failed.reset();
      if (!sync.ending) view.ready = false;
    }
    sync.seen.probes[container.id] = view;
  }
}

// The launcher finds a fault in a disk only after its container has started.
void PodWorker::report_machine_failure(const PodSync& sync) {
  for (const runtime::ContainerInfo& machine : sync.seen.containers) {
    if (machine.config.form != runtime::ContainerForm::kVirtualMachine ||
        machine.state != runtime::ContainerState::kExited || machine.exit_code == 0 ||
        sync.seen.newest(machine.config.name) != &machine || std::exchange(reported_machine_, machine.id) == machine.id)
      continue;
    const std::string cause = read_termination_message(sync, machine, Json::object());
    if (!cause.empty()) sync.record_event("Warning", "Failed", "Error: " + cause, machine.config.name);
  }
}

void PodWorker::check_active_deadline(PodSync& sync) {
  const Json& limit = json::find(sync.pod, {"spec", "activeDeadlineSeconds"});
  if (!limit.is_number_integer() || sync.leaving() || failure_ || sync.was_terminal()) return;
  const auto start = parse_rfc3339(json::str(sync.old_status, "startTime"));
  if (!start) return;
  const MonoTime now = sync.deps.clock.mono();
  // The wall clock may jump, so it is read only once, to cover the time before this run of the agent.
  if (!started_at_) started_at_ = now - std::max<std::chrono::nanoseconds>(sync.deps.clock.now() - *start, seconds(0));
  const seconds allowed(std::clamp<int64_t>(limit.get<int64_t>(), 0, INT32_MAX));
  const auto left = std::chrono::duration_cast<milliseconds>(*started_at_ + allowed - now);
  if (left.count() > 0) return sync.requeue_after(left + milliseconds(5));
  failure_ = PodFailure{"DeadlineExceeded", "Pod was active on the node longer than the specified deadline"};
  sync.record_event("Normal", "DeadlineExceeded", failure_->message);
}

void PodWorker::replace_outdated(PodSync& sync) {
  std::vector<Plan::Kill> kills = replacements_.changed_images(sync);
  for (Plan::Kill& kill : resize_.apply(sync)) kills.push_back(std::move(kill));
  for (Plan::Kill& kill : shared_.image_repair.outdated_containers(sync, restart_backoff_))
    kills.push_back(std::move(kill));
  for (Plan::Kill& kill : with_replaced_devices(sync)) kills.push_back(std::move(kill));
  replacements_.replace(sync, kills, restart_backoff_);
  if (!kills.empty()) stopper_.stop(sync, kills);
}

Plan PodWorker::plan_round(PodSync& sync) {
  Plan plan = make_plan(sync.model, sync.seen, restart_backoff_.delays(sync), sync.ending || sync.stop_request);
  sync.waiting = plan.waiting;
  if (plan.wake_after) sync.requeue_after(*plan.wake_after);
  restart_backoff_.record_events(sync, plan);
  return plan;
}

// Returns whether a sandbox or a container has started, which is worth another round.
bool PodWorker::act(PodSync& sync, const Plan& plan) {
  stopper_.stop(sync, plan.kill, plan.kill_later);
  if (plan.ending) return false;
  if (!volumes_.prepare(sync, record_->take_volumes_stale())) {
    // Containers that outlived the agent need their host ports and network policies nonetheless.
    if (!plan.new_sandbox && sync.seen.sandbox_ready() && sync.seen.any_running()) sandbox_.attach(sync);
    return false;
  }
  // A start in a frozen pod would block one of the threads that all pods share.
  const auto thawed = sync.deps.keep_thawed ? sync.deps.keep_thawed(sync.uid()) : nullptr;
  if (sync.deps.keep_thawed && !thawed) {
    sync.requeue_after(seconds(1));
    return false;
  }
  return plan.new_sandbox ? sandbox_.create(sync, plan.sandbox_attempt) : start_containers(sync, plan);
}

bool PodWorker::start_containers(PodSync& sync, const Plan& plan) {
  if (!fencing_.allows_start(sync)) {
    sync.requeue_after(seconds(1));
    return false;
  }
  if (record_->take_network_files_stale()) sandbox_.mark_files_stale();
  if (!sync.seen.sandbox_ready() || !sandbox_.attach(sync)) return false;
  bool started = false;
  for (const std::string& name : plan.start) {
    const auto id = shared_.starter.start(sync, name, volumes_.mounted(), restart_backoff_);
    if (!id) continue;
    hooks_.start(sync, ContainerHooks::Type::kPostStart, name, *id, kPostStartTimeout);
    started = true;
  }
  return started;
}

// Starts to watch the containers that run, and lets go of those that have exited.
void PodWorker::track_containers(const PodSync& sync) {
  shared_.image_repair.watch(sync.seen);
  std::vector<Probes::Running> running;
  for (const runtime::ContainerInfo& container : sync.seen.containers)
    if (container.state == runtime::ContainerState::kRunning && !sync.seen.hook_running.contains(container.id))
      running.push_back({container.config.name, container.id, container.pid});
  shared_.probes.watch(sync.uid(), sync.pod, sync.old_status, sync.facts.pod_ip, running,
                       sync.ending || sync.stop_request);
  stopper_.forget_exited(sync.seen);
  prune_containers(sync);
}

void PodWorker::report(PodSync& sync, const Plan& plan) {
  if (sync.removed || sync.defer_status) return;
  // The pod was rejected, or its containers have been removed. A new status would say less than the last one.
  if (sync.was_terminal() && sync.seen.containers.empty()) return;
  replacements_.mark_waiting(sync);
  StopRequests::mark_waiting(sync);
  const Json status = build_status(sync, plan);
  sync.deps.options.metrics->record_pod_status(sync.uid(), sync.old_status, status);
  publish_status(sync, status);
  // If the pod has just completed, the next sync stops its sandbox.
  if (is_terminal_status(status) && !sync.was_terminal() && sync.seen.sandbox_ready())
    sync.requeue_after(milliseconds(1));
}

Json PodWorker::build_status(const PodSync& sync, const Plan& plan) const {
  const auto message_of = [&](const runtime::ContainerInfo& exited, const Json& spec) {
    return read_termination_message(sync, exited, spec);
  };
  Json status = make_status({.pod = sync.pod,
                             .old_status = sync.old_status,
                             .model = sync.model,
                             .seen = sync.seen,
                             .facts = sync.facts,
                             .waiting = sync.waiting,
                             .now = sync.deps.clock.now(),
                             .ending = sync.ending,
                             .init_failed = plan.init_failed,
                             .failure = failure_,
                             .message_of = message_of,
                             .recursive_read_only = shared_.abilities.recursive_read_only,
                             .network_fault = sandbox_.network_fault()});
  sync.deps.devices.add_health(sync.pod, status);
  resize_.add_status(sync, status);
  StopRequests::add_status(sync, failure_, status);
  fencing_.add_status(sync, status);
  set_pod_condition(status, sync.old_status, api::kImagePullCondition, sync.pull_failure, 0, sync.deps.clock.now());
  return status;
}

void PodWorker::publish_status(const PodSync& sync, const Json& status) {
  Bytes encoded = make_bytes(json::dump(status));
  // Admission must know that a pod has ended before the scheduler does, and sends another in its place.
  record_->set_status(encoded, is_terminal_status(status));
  send_status(sync, std::move(encoded));
}

void PodWorker::send_status(const PodSync& sync, Bytes status) const {
  if (report_) report_(std::move(status));
  else sync.deps.outbox.put_status(sync.model.ns, sync.model.name, sync.uid(), std::move(status));
  if (shared_.on_report) shared_.on_report();
}

void PodWorker::report_purged() const {
  assert(purged_);
  if (report_) report_(nullptr);
  if (shared_.on_report) shared_.on_report();
}

// Releases what a stopped pod does not need any more. Returns whether the pod has been purged.
bool PodWorker::clean_up(const PodSync& sync) {
  assert(!sync.seen.sandbox_ready());
  const bool will_resume = sync.stop_request && !sync.ending;
  bool purged = false;
  if (sync.leaving()) {
    purged = purge(sync);
  } else if (!will_resume) {
    release_resources(sync);
  } else if (fencing_.stop_request()) {  // Another node may need its volumes.
    sync.deps.volumes.release(sync.uid());
    volumes_.invalidate();
  }
  if (sync.stop_request) complete_stop_request(sync);
  return purged;
}

void PodWorker::release_resources(const PodSync& sync) {
  sandbox_.release_addresses(sync);
  if (std::exchange(released_, true)) return;
  sync.deps.devices.release(sync.uid());
  tear_down_volumes(sync.deps.volumes, sync.uid());
  shared_.admission.release(sync.uid());
}

void PodWorker::complete_stop_request(const PodSync& sync) {
  const bool clears = sync.stop_request->clears && sync.seen.sandbox;
  if (clears && sync.ending) {
    purge_pod(sync.deps, shared_.network, sync.uid(), sync.log_directory());
  } else if (clears) {
    clear_ephemeral_storage(sync);
    volumes_.invalidate();
  }
  stop_requests_.complete();
}

// Removes everything of the pod and lets the server delete it. Returns false while its volumes are still being
// released, because its replacement on any node must find them free.
bool PodWorker::purge(const PodSync& sync) {
  assert(sync.leaving());
  const std::string& uid = sync.uid();
  if (!sync.removed && !sync.deps.volumes.release(uid)) return false;
  // After a crash, a pod that the mirror still has and the runtime does not would start anew.
  if (sync.removed) sync.deps.mirror.flush();
  shared_.probes.forget(uid);
  hooks_.cancel_all();
  shared_.permits.forget(uid);
  shared_.starter.forget(uid);
  purge_pod(sync.deps, shared_.network, uid, sync.log_directory());
  purged_ = true;
  if (sync.removed) {
    sync.deps.mirror.drop_unused();
    sync.deps.outbox.forget(uid);
  } else {
    sync.deps.outbox.put_deletion(sync.model.ns, sync.model.name, uid);
  }
  shared_.admission.release(uid);
  return true;
}

}  // namespace skerry::agent
