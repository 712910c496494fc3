#include "control/controllers/job_controller.h"

#include <algorithm>

#include "control/controllers/indexes.h"
#include "control/controllers/object_util.h"
#include "control/controllers/runtime_classes.h"

namespace skerry::controllers {
namespace {

constexpr size_t kJobsAtOnce = 8;
// What comes within that time, pods' changes and our own, is looked at once.
constexpr milliseconds kGatherChanges{100};
constexpr std::string_view kStray = "pod:";
// Of Memory::ages, beside the pods' uids.
constexpr const char* kStarted = "started";
constexpr const char* kFinished = "finished";
constexpr const char* kManager = "kubernetes.io/job-controller";

bool is_managed_here(const Json& job) { return json::str(job, {"spec", "managedBy"}, kManager) == kManager; }

Json without_finalizer(const std::string& uid) {
  return {{"metadata", {{"uid", uid}, {"$deleteFromPrimitiveList/finalizers", Json::array({kJobFinalizer})}}}};
}

std::vector<OwnedPods::Name> names_of(const std::vector<JobPod>& pods, const std::vector<size_t>& places) {
  std::vector<OwnedPods::Name> names;
  for (size_t i : places) names.push_back({pods[i].facts.name, pods[i].facts.uid});
  return names;
}

}  // namespace

JobController::JobController(Context& context)
    : Part(context, "job-controller", kJobsAtOnce),
      events_(context.client, context.executor, "job-controller"),
      pods_(context, {.gvr = api::kJobs, .kind = "Job", .finalizer = std::string(kJobFinalizer)}, events_, queue_) {
  retry_when_runtime_class_appears(context.caches, api::kJobs, queue_);
  cache(api::kJobs).add_handler([this](auto& before, auto& after) { on_job(before, after); });
  cache(api::kPods).add_handler([this](auto& before, auto& after) { on_pod(before, after); });
}

void JobController::on_job(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const Key key = (after ? after : before)->key();
  if (before && after && before->meta().generation == after->meta().generation)
    return queue_.enqueue_after(key, kGatherChanges);
  queue_.enqueue(key);
  if (after) return;
  queue_.cancel_timer(key);
  for (auto& pod : owned_by(cache(api::kPods), before->meta()))
    if (pod->meta().has_finalizers) queue_.enqueue(std::string(kStray) + pod->key());
}

void JobController::on_pod(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  for (auto& key : pods_.concerned(before, after)) queue_.enqueue_after(key, kGatherChanges);
  if (!after || !after->meta().has_finalizers) return;
  const api::OwnerReference* owner = after->meta().controller();
  if (owner && owner->kind != "Job") return;
  const api::ObjectPtr job = owner ? cache(api::kJobs).get(api::make_key(after->meta().ns, owner->name)) : nullptr;
  if (!job || job->meta().uid != owner->uid) queue_.enqueue(std::string(kStray) + after->key());
}

JobController::Memory& JobController::memory_of(const Key& job) {
  std::lock_guard l(mutex_);
  return memory_[job];
}

// When that was, on the steady clock.
MonoTime JobController::time_of(Memory& memory, const std::string& what, const std::string& stamp) {
  const auto then = parse_rfc3339(stamp);
  if (!then) return clock().mono();
  const int64_t since = std::chrono::floor<seconds>(*then).time_since_epoch().count();
  return clock().mono() - seconds(memory.ages.now_beside(what, stamp, clock()) - since);
}

Result<Outcome> JobController::reconcile(const Key& key) {
  if (key.starts_with(kStray)) {
    TRY(release_stray(key.substr(kStray.size())));
    return Outcome{};
  }
  const api::ObjectPtr object = cache(api::kJobs).get(key);
  if (!object) {
    pods_.forget(key);
    std::lock_guard l(mutex_);
    memory_.erase(key);
    return Outcome{};
  }
  Memory& memory = memory_of(key);
  if (memory.written > cache(api::kJobs).revision()) return Outcome{};  // what was written will wake this again
  const Json job = object->json();
  if (const Json* finished = finished_condition(job)) return look_after_finished(*object, job, *finished, memory);
  if (!is_managed_here(job)) return Outcome{};
  return sync(*object, job, memory);
}

std::vector<JobPod> JobController::pods_of(const Json& job, const OwnedPods::Found& found, Memory& memory) {
  std::vector<JobPod> pods;
  std::set<std::string> uids;
  for (auto* list : {&found.pods, &found.leaving})
    for (auto& object : *list) {
      const api::Meta& meta = object->meta();
      JobPod pod = job_pod(job, api::corev1::Pod(*object));
      if (!meta.controller()) pod.tracked = true;  // adopted a moment ago
      if (auto it = memory.released.find(meta.uid); it != memory.released.end() && meta.revision < it->second)
        pod.tracked = false;
      pod.removed = list == &found.leaving;
      if (!pod.ended.empty()) pod.ended_at = time_of(memory, meta.uid, pod.ended);
      uids.insert(meta.uid);
      pods.push_back(std::move(pod));
    }
  std::erase_if(memory.released, [&](auto& entry) { return !uids.contains(entry.first); });
  memory.ages.retain([&](auto& what) { return what == kStarted || uids.contains(what); });
  return pods;
}

Result<Outcome> JobController::sync(const api::Object& object, const Json& job, Memory& memory) {
  const std::string& ns = object.meta().ns;
  const auto about = client::reference_to(api::kJobs, "Job", object);
  const auto found = TRY(pods_.find(object, selector_of(job)));
  const std::string started = json::str(job, {"status", "startTime"});
  JobPlan plan({.job = job,
                .pods = pods_of(job, found, memory),
                .current = found.current,
                .failures = memory.failures,
                .started = started.empty() ? std::nullopt : std::optional(time_of(memory, kStarted, started)),
                .now = clock().mono(),
                .now_text = now_text()});

  std::set<std::string> released;
  const auto leaving = names_of(plan.pods(), plan.remove());
  if (!plan.counts_removed()) TRY(release(ns, leaving, memory, released));
  TRY(pods_.remove(object, leaving));
  const BatchResult made = pods_.create(object, plan.create().size(), [&](size_t i) { return plan.create()[i]; });

  Json live = job;
  TRY(write(live, plan.status_before_release(static_cast<size_t>(made.succeeded)), memory));
  memory.failures = plan.failures();
  if (!plan.turn().empty())
    events_.record(about, "Normal", plan.turn(), plan.turn() == "Resumed" ? "Job resumed" : "Job suspended");

  released.clear();
  const Status all_released = release(ns, names_of(plan.pods(), plan.release()), memory, released);
  TRY(write(live, plan.status_after_release(json::find(live, "status"), released), memory));
  if (const auto& end = plan.end()) {
    const Json& completions = json::find(job, {"spec", "completions"});
    if (end->success && completions.is_number() && json::integer(live, {"status", "succeeded"}) > completions)
      events_.record(about, "Warning", "TooManySucceededPods",
                     "Too many succeeded pods running after completion count reached");
    if (end->success) events_.record(about, "Normal", "Completed", "Job completed");
    else events_.record(about, "Warning", end->reason, end->message);
  }
  TRY(all_released);
  TRY(made.status);
  return Outcome{plan.look_again()};
}

// `job` becomes what the server has then.
Status JobController::write(Json& job, Json status, Memory& memory) {
  const auto trimmed = [](Json s) {
    return trimmed_status(std::move(s), {"ready", "terminating", "uncountedTerminatedPods", "failedIndexes"});
  };
  status = trimmed(std::move(status));
  if (status == trimmed(json::find(job, "status"))) return {};
  Json wanted = job;
  wanted["status"] = std::move(status);
  const api::ObjectPtr written =
      TRY(client().update_status(api::kJobs, json::str(job, {"metadata", "namespace"}), std::move(wanted)));
  memory.written = written->meta().revision;
  job = written->json();
  return {};
}

Status JobController::release(const std::string& ns, const std::vector<OwnedPods::Name>& pods, Memory& memory,
                              std::set<std::string>& released) {
  std::vector<int64_t> since(pods.size(), 0);
  const auto done = try_all(context_.executor, pods.size(), [&](size_t i) -> Status {
    auto patched =
        client().patch(api::kPods, ns, pods[i].name, api::PatchType::kStrategic, without_finalizer(pods[i].uid));
    if (!patched && !patched.error().is(Reason::kNotFound)) return patched.error();
    since[i] = patched ? (*patched)->meta().revision : INT64_MAX;
    return {};
  });
  for (size_t i = 0; i < pods.size(); ++i) {
    if (since[i] == 0) continue;
    released.insert(pods[i].uid);
    memory.released[pods[i].uid] = since[i];
  }
  return done.status;
}

Result<Outcome> JobController::look_after_finished(const api::Object& object, const Json& job, const Json& finished,
                                                   Memory& memory) {
  const api::Meta& meta = object.meta();
  for (auto& pod : owned_by(cache(api::kPods), meta))
    if (pod->meta().has_finalizers) queue_.enqueue(std::string(kStray) + pod->key());
  const Json& time_to_live = json::find(job, {"spec", "ttlSecondsAfterFinished"});
  if (!time_to_live.is_number_integer() || meta.deleting) return Outcome{};
  const MonoTime end = time_of(memory, kFinished, json::str(finished, "lastTransitionTime"));
  const auto left = end + seconds(time_to_live.get<int64_t>()) - clock().mono();
  if (left.count() > 0) return Outcome{std::chrono::ceil<milliseconds>(left)};
  // As it is now: it may have been given more time.
  const auto live = client().get(api::kJobs, meta.ns, meta.name);
  if (!live && live.error().is(Reason::kNotFound)) return Outcome{};
  if (!live) return live.error();
  if ((*live)->meta().revision != meta.revision) return Outcome{kGatherChanges};
  api::Options options;
  options.propagation_policy = "Foreground";
  options.precondition_uid = meta.uid;
  TRY(ignore_not_found(client().remove(api::kJobs, meta.ns, meta.name, std::move(options))));
  return Outcome{};
}

// A pod that no Job will count any more.
Status JobController::release_stray(const Key& key) {
  const api::ObjectPtr pod = cache(api::kPods).get(key);
  if (!pod || !api::finalizers_in(*pod).contains(kJobFinalizer)) return {};
  const api::Meta& meta = pod->meta();
  if (const api::OwnerReference* owner = meta.controller()) {
    if (owner->kind != "Job" || owner->api_version != api::kJobs.api_version()) return {};
    const auto job = client().get(api::kJobs, meta.ns, owner->name);
    if (!job && !job.error().is(Reason::kNotFound)) return job.error();
    if (job && (*job)->meta().uid == owner->uid) {
      const Json value = (*job)->json();
      if (!is_managed_here(value) || !finished_condition(value)) return {};
    }
  }
  const auto patched =
      client().patch(api::kPods, meta.ns, meta.name, api::PatchType::kStrategic, without_finalizer(meta.uid));
  return patched || patched.error().is(Reason::kNotFound) ? Status() : Status(patched.error());
}

}  // namespace skerry::controllers
