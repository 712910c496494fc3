// Pods: those that are the node's own (own/README.md), and standby pods, which only keep ready what their runs need.
#include "node/images/image_volumes.h"
#include "node/pods/pods.h"

namespace skerry::agent {

void Pods::run_own(const api::ObjectPtr& pod, Report report) {
  const StatePtr state = std::make_shared<State>();
  state->pod = pod;
  state->report = std::move(report);
  {
    std::lock_guard l(mutex_);
    states_[pod->meta().uid] = state;
  }
  pod_changed(nullptr, pod);
}

void Pods::end_remains(const api::ObjectPtr& pod) {
  const std::string& uid = pod->meta().uid;
  if (parts_.runtime.pod_containers(uid).empty()) return;
  const StatePtr state = std::make_shared<State>();
  state->pod = pod;
  state->gone = true;
  {
    std::lock_guard l(mutex_);
    states_.emplace(uid, state);
  }
  enqueue(uid);
}

bool Pods::is_active(const std::string& uid) const {
  const StatePtr state = find_state(uid);
  std::lock_guard l(mutex_);
  return state && !state->told_end && !api::is_pod_terminal(state->pod->json());
}

void Pods::say(Pass& p, Bytes status) {
  if (p.state->report) p.state->report(std::move(status));
  else parts_.outbox.put_status(p.model.ns, p.model.name, p.model.uid, std::move(status));
  if (news_) news_();
}

client::Outcome Pods::stand_by(Pass& p) {
  if (p.deleting || p.gone) {
    finish(p);
    return {};
  }
  std::string reason = "Standby", message = "This node runs its CronJob while the server is away";
  if (json::find(p.pod, {"metadata", "labels"}).contains("skerry.io/fetch-ahead")) {
    reason = "Fetched";
    message = "This node keeps these images for a roll-out";
  }
  std::unique_lock l(mutex_);
  const bool disk_is_short = pressure_.disk;
  l.unlock();
  if (const auto failure = refuse(p.pod, {}, Json(), {}, {})) {  // for its size
    reason = failure->reason;
    message = failure->message;
  } else if (disk_is_short) {  // no eviction would take its images away
    reason = "DiskPressure";
    message = "No image is pulled for it while the node's disk is nearly full";
    p.wake_after(seconds(30));
  } else {
    for (const Json& user : image_users(p.pod)) {
      if (have_image(p, user, "")) continue;
      const Waiting& why = p.waiting.try_emplace("", Waiting{"Pulling", "Its images are being pulled"}).first->second;
      reason = why.reason;
      message = why.message;
    }
  }
  Json status = json::object_or_empty(json::find(p.pod, "status"));
  status["reason"] = reason;
  status["message"] = message;
  say(p, make_bytes(json::dump(status)));
  return {p.wake.value_or(milliseconds(0))};
}

}  // namespace skerry::agent
