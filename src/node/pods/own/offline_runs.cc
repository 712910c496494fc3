#include "node/pods/own/offline_runs.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/api/pod_certificates.h"
#include "kube/api/standby.h"
#include "kube/api/view.h"
#include "lib/base/strings.h"
#include "node/pods/own/static_manifest.h"
#include "node/sync/pod_certificates.h"

namespace skerry::agent {
namespace {

constexpr size_t kRunsWithLogs = 3, kRunsRemembered = 1000;
constexpr int64_t kDefaultBackoffLimit = 6;
constexpr milliseconds kCalendarMayBeSet = seconds(60);
constexpr milliseconds kStandbyMayReturn = seconds(600);  // as it does when its CronJob was changed

// Empty: the pod has nothing to do with it. Who writes these annotations himself reaches only his own namespace.
client::Key cron_key_of(const api::ObjectPtr& pod) {
  if (!pod) return "";
  const std::string uid = api::annotations_in(*pod)[api::kCronJobUid];
  return is_dns_label(uid) ? api::make_key(pod->meta().ns, uid) : "";
}

bool keeps_failing(const Json& status) {
  for (const char* list : {"initContainerStatuses", "containerStatuses"})
    for (const Json& container : json::list_of(status, list))
      if (json::integer(container, "restartCount") >= kDefaultBackoffLimit &&
          json::str(container, {"state", "waiting", "reason"}) == "CrashLoopBackOff")
        return true;
  return false;
}

std::string run_note(const client::Key& key, const std::string& time) {
  return state_keys::kCronRuns + key + "/" + time;
}

}  // namespace

void OfflineRuns::load() {
  std::lock_guard l(mutex_);
  for (auto& [name, time] : parts_.state.list(state_keys::kCronSent))
    crons_[name.substr(std::string_view(state_keys::kCronSent).size())].last_sent = time;
  for (auto& [name, text] : parts_.state.list(state_keys::kCronRuns)) {
    Json note = json::parse_json(text).value_or(Json());
    const std::string key = json::str(note, "cron"), time = json::str(note, "time");
    if (key.empty()) continue;
    Run& run = crons_[key].runs[time];
    run.status = note["status"];
    run.told_as = json::str(note, "toldAs");
    if (!note["pod"].is_object()) continue;
    note["pod"]["status"] = run.status;
    run.pod = api::Object::from_json(note["pod"]);
    hand_over(key, time, run.pod);
  }
  for (auto& [key, cron] : crons_) controller_.enqueue(key);
}

void OfflineRuns::save(const client::Key& key, const std::string& time, const Run& run) {
  const Json note = {{"cron", key},
                     {"time", time},
                     {"pod", run.pod ? run.pod->json() : Json()},
                     {"status", run.status},
                     {"toldAs", run.told_as}};
  parts_.state.put(run_note(key, time), json::dump(note));
}

bool OfflineRuns::takes(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const client::Key was = cron_key_of(before), key = cron_key_of(after);
  if (was.empty() && key.empty()) return false;
  std::lock_guard l(mutex_);
  bool has_waited = false;
  if (!was.empty()) {
    Cron& cron = crons_[was];
    const std::string& uid = before->meta().uid;
    if (cron.standby && cron.standby->meta().uid == uid) cron.standby = nullptr;
    has_waited = cron.waiting.erase(uid) > 0;
    // Deleting the Job is how a user ends a run that hangs.
    if (has_waited && (!after || after->meta().deleting)) end_runs_without_job(cron, /*only_failing=*/false);
    if (cron.sent.erase(uid) && !after) parts_.outbox.forget(uid);
    controller_.enqueue(was);
  }
  if (key.empty()) return false;
  controller_.enqueue(key);
  Cron& cron = crons_[key];
  const Json pod = after->json();
  if (api::is_standby(pod)) {
    if (!after->meta().deleting) cron.standby = after;
    return false;
  }
  const std::string time = json::str(pod, {"metadata", "annotations", api::kScheduledTime});
  if (!parse_rfc3339(time)) return false;
  cron.sent[after->meta().uid] = after;
  if (time > cron.last_sent) parts_.state.put(state_keys::kCronSent + key, cron.last_sent = time);
  const auto run = cron.runs.find(time);
  if (run == cron.runs.end()) {
    const bool is_new = !json::find(pod, "status").contains("containerStatuses") &&
                        !parts_.pods.knows(after->meta().uid) && !after->meta().deleting && !api::is_pod_terminal(pod);
    const bool waits = is_new && policy_of(cron) != "Allow" && replace_or_await_runs(cron, cron.last_sent);
    if (waits) cron.waiting.insert(after->meta().uid);
    if (waits && !has_waited && cron.standby)
      tell(*cron.standby, "Normal", "WaitingForOfflineRun",
           "The pod " + after->meta().name +
               " waits for a run that began offline. To stop that run, delete the pod's Job");
    return waits;
  }
  if (run->second.told_as.empty()) {  // later ones are the Job's further tries
    run->second.told_as = after->meta().uid;
    save(key, time, run->second);
  }
  return run->second.told_as == after->meta().uid;
}

std::string OfflineRuns::name_here(const std::string& ns, const std::string& name) const {
  const api::ObjectPtr pod = parts_.mirror.source(api::kPods).get(api::make_key(ns, name));
  std::lock_guard l(mutex_);
  if (const auto cron = crons_.find(cron_key_of(pod)); cron != crons_.end())
    for (auto& [time, run] : cron->second.runs)
      if (run.pod && run.told_as == pod->meta().uid) return run.pod->meta().name;
  return name;
}

WallTime OfflineRuns::last_time(const Cron& cron) {
  const std::string last_run = cron.runs.empty() ? "" : cron.runs.rbegin()->first;
  return parse_rfc3339(std::max(cron.last_sent, last_run)).value_or(WallTime());
}

// The notification brings each pod to takes() again.
void OfflineRuns::release_waiting(const client::Key& key) {
  std::vector<api::ObjectPtr> released;
  {
    const std::lock_guard lock(mutex_);
    Cron& cron = crons_[key];
    if (!cron.waiting.empty()) end_runs_without_job(cron, /*only_failing=*/true);
    if (cron.waiting.empty() || (policy_of(cron) != "Allow" && replace_or_await_runs(cron, cron.last_sent))) return;
    for (const std::string& uid : std::exchange(cron.waiting, {})) released.push_back(cron.sent.at(uid));
  }
  for (const api::ObjectPtr& pod : released) parts_.mirror.notify({api::kPods, pod->meta().ns, pod->meta().name});
}

Result<client::Outcome> OfflineRuns::reconcile(const client::Key& key) {
  release_waiting(key);
  std::unique_lock l(mutex_);
  Cron& cron = crons_[key];
  report(cron);
  clear_away(key, cron);
  const api::ObjectPtr standby = cron.standby;
  if (!standby) {
    if (!cron.sent.empty()) return client::Outcome{};
    if (!cron.runs.empty()) return client::Outcome{kStandbyMayReturn};
    parts_.state.erase(state_keys::kCronSent + key);
    crons_.erase(key);
    return client::Outcome{};
  }
  const WallTime now = parts_.uplink_work.clock().now();
  const api::StandbyTimes times = api::standby_times(standby->json(), last_time(cron), now);
  l.unlock();

  fetch_tokens(*standby);
  milliseconds pause = kCalendarMayBeSet;
  if (times.next) pause = std::clamp(std::chrono::ceil<milliseconds>(*times.next - now), milliseconds(1), pause);
  if (!times.due) return client::Outcome{pause};
  const auto answer = parts_.uplink.get(api::kPods, standby->meta().ns, standby->meta().name);
  if (!answer && client::try_later(answer.error())) TRY(begin(key, *times.due));
  return client::Outcome{std::min(pause, parts_.options.node_status_period)};
}

// Ahead of need: runs get the standby pod's.
void OfflineRuns::fetch_tokens(const api::Object& standby) {
  const Json pod = standby.json();
  size_t count = 0;
  for (auto& volume : json::list_of(json::find(pod, "spec"), "volumes"))
    for (auto& source : json::list_of(json::find(volume, "projected"), "sources"))
      if (const Json& token = json::find(source, "serviceAccountToken");
          token.is_object() && count++ < kMostTokensOfPod)
        (void)parts_.tokens.get(token_request(pod, token));
  count = 0;
  for (const Json* source : api::pod_certificates::projections_of(pod, "podCertificate"))
    if (count++ < kMostTokensOfPod) (void)parts_.certificates.get(pod, *source);
}

// Empty while the CronJob has no standby pod here.
std::string OfflineRuns::policy_of(const Cron& cron) {
  return cron.standby ? json::str(api::standby_rules(cron.standby->json()), "concurrencyPolicy") : "";
}

// Returns whether a run is unfinished. With the policy Replace, it stops those from before the time `next`.
bool OfflineRuns::replace_or_await_runs(Cron& cron, const std::string& next) {
  bool has_one = false;
  for (auto& [time, run] : cron.runs) {
    if (is_terminal_status(run.status)) continue;
    if (policy_of(cron) == "Replace" && time < next) end(run);
    has_one = true;
  }
  return has_one;
}

// No backoffLimit applies to them, and the API has no object by which a user could stop them.
void OfflineRuns::end_runs_without_job(Cron& cron, bool only_failing) {
  for (auto& [time, run] : cron.runs)
    if (run.told_as.empty() && !is_terminal_status(run.status) && (!only_failing || keeps_failing(run.status)))
      end(run);
}

// One run at a time, whatever the policy: quotas and the scheduler have counted one pod.
bool OfflineRuns::make_way(Cron& cron, const std::string& next) {
  return !replace_or_await_runs(cron, next) &&
         std::ranges::none_of(cron.sent, [&](auto& sent) { return parts_.pods.is_active(sent.first); });
}

Status OfflineRuns::begin(const client::Key& key, WallTime due) {
  const std::string time = format_rfc3339(due);
  std::lock_guard l(mutex_);  // also while the disk is waited for: the server's pod for this time may come just now
  Cron& cron = crons_[key];
  if (!cron.standby || due <= last_time(cron) || !make_way(cron, time)) return {};
  const api::Meta& standby = cron.standby->meta();
  Json pod = api::run_of_standby(cron.standby->json(), due);
  pod["metadata"]["uid"] = "run-" + uid_from(standby.uid + time);  // a bare hash would pass for a static pod's
  pod[kTokensOf] = {{"name", standby.name}, {"uid", standby.uid}};
  Run run;
  run.pod = api::Object::from_json(pod);
  save(key, time, run);
  if (Status kept = parts_.state.sync(); !kept) {
    parts_.state.erase(run_note(key, time));
    return kept;
  }
  cron.runs[time] = run;
  hand_over(key, time, run.pod);
  return {};
}

void OfflineRuns::hand_over(const client::Key& key, const std::string& time, const api::ObjectPtr& pod) {
  parts_.pods.run_own(pod, [this, key, time](const Bytes& status) { heard(key, time, status); });
}

void OfflineRuns::end(Run& run) {
  if (run.pod && !std::exchange(run.ending, true)) parts_.pods.end_own(run.pod);
}

void OfflineRuns::heard(const client::Key& key, const std::string& time, const Bytes& status) {
  std::lock_guard l(mutex_);
  Run& run = crons_.at(key).runs.at(time);
  const bool had_ended = is_terminal_status(run.status);
  Json now = status ? json::parse_json(*status).value_or(Json())
                    : Json{{"phase", had_ended ? json::str(run.status, "phase") : "Failed"}};
  if (status && now == run.status) return;
  run.status = std::move(now);
  if (!had_ended && is_terminal_status(run.status)) {
    const std::string what = "The run of " + time + " on node " + parts_.options.node_name + ", without the server, ";
    if (json::str(run.status, "phase") == "Succeeded") tell(*run.pod, "Normal", "RanOffline", what + "succeeded");
    else tell(*run.pod, "Warning", "FailedOffline", what + "failed");
  }
  if (!status) run.pod = nullptr;
  save(key, time, run);
  if (is_terminal_status(run.status)) parts_.state.sync_soon();
  controller_.enqueue(key);
}

void OfflineRuns::tell(const api::Object& pod, const char* type, const char* reason, const std::string& message) {
  if (const api::OwnerReference* owner = pod.meta().controller())
    parts_.events.record({"batch/v1", "CronJob", pod.meta().ns, owner->name, owner->uid, "", ""}, type, reason,
                         message);
}

void OfflineRuns::report(Cron& cron) {
  for (auto& [time, run] : cron.runs) {
    if (run.told_as.empty()) continue;
    const auto sent = cron.sent.find(run.told_as);
    if (sent == cron.sent.end() || sent->second->meta().deleting) end(run);
    if (sent == cron.sent.end()) continue;
    const api::Meta& meta = sent->second->meta();
    if (!run.status.empty()) {
      Json status = json::object_or_empty(json::find(sent->second->json(), "status"));
      const std::string qos = json::str(status, "qosClass");  // it never changes, though the template may have
      status.update(run.status);
      status["qosClass"] = qos;
      parts_.outbox.put_status(meta.ns, meta.name, meta.uid, make_bytes(json::dump(status)));
    }
    if (meta.deleting && !run.pod) parts_.outbox.put_deletion(meta.ns, meta.name, meta.uid);
  }
}

void OfflineRuns::clear_away(const client::Key& key, Cron& cron) {
  const bool left_node = !cron.standby && cron.sent.empty();
  const MonoTime now = parts_.uplink_work.clock().mono();
  cron.left = left_node ? std::optional(cron.left.value_or(now)) : std::nullopt;
  const bool for_good = left_node && now - *cron.left >= kStandbyMayReturn;
  // A server that is cut off makes Jobs for the first times of an outage, and one for the last.
  const size_t count = cron.runs.size(), least_missed = count > kRunsRemembered ? kRunsRemembered / 2 : count;
  size_t place = 0;
  for (auto it = cron.runs.begin(); it != cron.runs.end(); ++place) {
    auto& [time, run] = *it;
    const bool shown = cron.sent.contains(run.told_as);
    if (left_node || (!shown && place + kRunsWithLogs < count)) end(run);
    const bool forgotten = !run.pod && !shown && (for_good || time < cron.last_sent || place == least_missed);
    if (forgotten) parts_.state.erase(run_note(key, time));
    it = forgotten ? cron.runs.erase(it) : std::next(it);
  }
}

}  // namespace skerry::agent
