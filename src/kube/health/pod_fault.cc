#include "kube/health/pod_fault.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/api/pod_conditions.h"
#include "kube/api/volume_data.h"
#include "kube/health/cause.h"
#include "kube/health/older_nodes.h"

namespace skerry::health {
namespace {

// A container that exits after a longer run is not in a crash loop.
constexpr seconds kLongestRunOfCrashLoop{300};
// A restarted container has recovered once it has run this much longer than twice its last run.
constexpr seconds kRecoveryMargin{10};
// Every container is being created for a moment. After this time, the usual cause is its image.
constexpr seconds kUsualCreation{3};

bool mentions(std::string_view text, std::string_view part) { return text.find(part) != std::string_view::npos; }

WallTime time_field(const Json& object, std::string_view key) {
  return parse_rfc3339(json::str(object, key)).value_or(WallTime());
}

std::string describe_exit(const Json& exit) {
  const std::string reason = json::str(exit, "reason"), code = std::to_string(json::integer(exit, "exitCode"));
  if (reason == "OOMKilled") return "ran out of memory and was OOM killed (exit code " + code + ")";
  // For any other reason, the message is the container's own output, which may contain secrets.
  if (reason == "StartError") return "could not be started: " + json::str(exit, "message");
  return "exited with code " + code;
}

bool waits_with_error(const Json& pod, std::string_view error) {
  for (const char* list : {"initContainerStatuses", "containerStatuses"})
    for (const Json& container : json::list_of(json::find(pod, "status"), list))
      if (json::str(container, {"state", "waiting", "message"}).ends_with(error)) return true;
  return false;
}

// The kubelet API has one reason for all failed pulls, so the node publishes the cause in a condition.
PodFault pull_fault(const Json& pod, const std::string& image, const std::string& message) {
  const Json& published = api::find_condition(pod, api::kImagePullCondition);
  const std::string lines = json::str(published, "message");  // see FailedPull::condition_message()
  if (const size_t end = lines.find('\n'); end != std::string::npos && waits_with_error(pod, lines.substr(end + 1)))
    return {json::str(published, "reason"), lines.substr(0, end)};
  const FailedPull pull = older_nodes::failed_pull(image, message);
  return {pull.reason, pull.describe(image)};
}

std::optional<PodFault> waiting_fault(const Json& pod, const Json& container) {
  const Json& waiting = json::find(container, {"state", "waiting"});
  const std::string reason = json::str(waiting, "reason"), message = json::str(waiting, "message");
  const std::string image = json::str(container, "image");
  for (const char* usual : {"", "ContainerCreating", "PodInitializing", "CrashLoopBackOff", "RestartingAllContainers"})
    if (reason == usual) return std::nullopt;
  if (reason == api::volume_data::kWaitingReason) return PodFault{reason::kVolumeUnavailable, message};
  if (reason == "WaitingForCheapHours" || reason == "UplinkBudgetUsedUp")
    return PodFault{reason::kImagePulling, "the pull of " + image + " is postponed: " + message};
  if (reason == "ErrImageNeverPull")
    return PodFault{reason::kImageNotFound,
                    "image not found: " + image + " is not on the node, and its pull policy is Never"};
  if (reason == "ErrImagePull" || reason == "ImagePullBackOff") return pull_fault(pod, image, message);
  return PodFault{reason::kCannotStart, "container " + json::str(container, "name") + " cannot start (" + reason + ")" +
                                            (message.empty() ? "" : ": " + message)};
}

// `may_finish`: the container is not restarted if it exits with code 0.
std::optional<PodFault> exit_fault(const Json& pod, const Json& container, bool may_finish, WallTime now) {
  const Json& state = json::find(container, "state");
  const bool has_exited = state.contains("terminated"), is_running = state.contains("running");
  const Json& exit = json::find(container, {has_exited ? "state" : "lastState", "terminated"});
  const std::string reason = json::str(exit, "reason"), name = json::str(container, "name");
  const bool succeeded = json::integer(exit, "exitCode") == 0;
  const bool backs_off = json::str(state, {"waiting", "reason"}) == "CrashLoopBackOff";
  if (backs_off && exit.is_null()) return PodFault{reason::kCrashLoop, "container " + name + " is backing off", name};
  // A container whose exit is unknown ended with its node.
  if (exit.is_null() || reason.ends_with("Unknown") || (succeeded && may_finish)) return std::nullopt;

  PodFault found{reason == "OOMKilled" ? reason::kOomKilled : reason::kCrashLoop,
                 "container " + name + " " + describe_exit(exit), name, is_running};
  if (api::is_pod_terminal(pod) || json::str(pod, {"spec", "restartPolicy"}) == "Never") {
    found.reason = reason::kFailed;
    return found;
  }
  const int64_t exits = json::integer(container, "restartCount") + (is_running ? 0 : 1);
  const auto run = reason == "StartError" ? seconds(0) : time_field(exit, "finishedAt") - time_field(exit, "startedAt");
  // A host that shuts down stops the container and then its sandbox, which a crash leaves as it is.
  const WallTime sandbox_changed =
      time_field(api::find_condition(pod, "PodReadyToStartContainers"), "lastTransitionTime");
  const bool ended_with_sandbox = run > seconds(0) && sandbox_changed >= time_field(exit, "finishedAt");
  const bool is_loop = backs_off || (exits > 1 && run < kLongestRunOfCrashLoop && !ended_with_sandbox);
  if (!is_loop && (succeeded || run >= kLongestRunOfCrashLoop)) return std::nullopt;
  if (!is_loop) found.reason = reason::kRestarted;
  if (!is_running) return found;
  const WallTime started = time_field(json::find(state, "running"), "startedAt");
  found.until = started + kRecoveryMargin + (is_loop ? 2 * run : seconds(0));
  const bool node_clock_is_ahead = started > now + kRecoveryMargin;
  return now < *found.until && !node_clock_is_ahead ? std::optional(found) : std::nullopt;
}

// The status does not say that an image is being pulled, only that a container has none yet.
std::optional<PodFault> pull_in_progress(const Json& pod, WallTime now) {
  const Json& sandbox = api::find_condition(pod, "PodReadyToStartContainers");
  if (json::str(sandbox, "status") != "True" || now < time_field(sandbox, "lastTransitionTime") + kUsualCreation)
    return std::nullopt;
  const bool is_initialized = api::condition_is_true(pod, "Initialized");
  for (const Json& container :
       json::list_of(json::find(pod, "status"), is_initialized ? "containerStatuses" : "initContainerStatuses")) {
    if (json::boolean(container, "ready")) continue;
    const Json& waiting = json::find(container, {"state", "waiting"});
    if (waiting.is_object() && !waiting.contains("message") && json::str(container, "imageID").empty())
      return PodFault{reason::kImagePulling, "waiting for image " + json::str(container, "image")};
    if (!is_initialized) break;  // the next init container waits for this one
  }
  return std::nullopt;
}

bool is_sidecar_of(const Json& pod, const std::string& name) {
  return std::ranges::any_of(json::list_of(json::find(pod, "spec"), "initContainers"), [&](const Json& container) {
    return json::str(container, "name") == name && api::is_sidecar(container);
  });
}

}  // namespace

std::optional<PodFault> pod_fault(const Json& pod, WallTime now) {
  const Json& status = json::find(pod, "status");
  const std::string phase = json::str(status, "phase");
  if (phase == "Succeeded" || api::is_pod_deleting(pod) || is_ignored(pod)) return std::nullopt;
  if (phase == "Failed" && status.contains("message")) return PodFault{reason::kFailed, json::str(status, "message")};

  const bool restarts_always = json::str(pod, {"spec", "restartPolicy"}, "Always") == "Always";
  std::optional<PodFault> restarted;
  for (const bool init : {true, false})
    for (const Json& container : json::list_of(status, init ? "initContainerStatuses" : "containerStatuses")) {
      const bool may_finish = init ? !is_sidecar_of(pod, json::str(container, "name")) : !restarts_always;
      auto found = waiting_fault(pod, container);
      if (!found) found = exit_fault(pod, container, may_finish, now);
      if (found && found->reason != reason::kRestarted) return found;
      if (found) restarted = std::move(found);
    }
  if (restarted) return restarted;
  if (phase == "Failed") return PodFault{reason::kFailed, "it has failed"};

  const Json& scheduled = api::find_condition(pod, "PodScheduled");
  if (json::str(scheduled, "reason") != "Unschedulable") return pull_in_progress(pod, now);
  const std::string message = json::str(scheduled, "message");
  return PodFault{reason::kUnschedulable,
                  "it cannot be scheduled: " + message.substr(0, message.find(" preemption: "))};
}

bool is_plainly_healthy(const api::Object& pod) {
  const Bytes bytes = pod.bytes();
  const std::string_view text = *bytes;
  return mentions(text, R"("status":"True","type":"Ready")") && !mentions(text, R"("lastState":{"terminated")");
}

}  // namespace skerry::health
