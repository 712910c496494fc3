// Finds the pods that crash, cannot start, or take too long to become ready or to stop.
#include <chrono>
#include <optional>
#include <utility>

#include "kube/api/pod.h"
#include "kube/api/volume_copy.h"
#include "ops/status/checks.h"
#include "ops/status/wording.h"

namespace skerry::status {
namespace {

constexpr std::chrono::minutes kPodGrace{2};
constexpr int kRestartsOfCrashLoop = 2;

bool is_within_grace(const std::string& timestamp, WallTime now) {
  const auto time = parse_rfc3339(timestamp);
  return time && *time > now - kPodGrace;
}

// Completed pods, failed pods that their controller deals with, and placeholders that only hold images.
bool is_not_meant_to_run(const Json& pod) {
  const std::string phase = json::str(pod, {"status", "phase"}), reason = json::str(pod, {"status", "reason"});
  const bool has_owner = !json::find(pod, {"metadata", "ownerReferences"}).empty();
  if (json::find(pod, {"metadata", "labels"}).contains(api::volume_copy::kHolder)) return true;  // of a backup
  return phase == "Succeeded" || (phase == "Failed" && has_owner) || reason == "Standby" || reason == "Fetched";
}

Finding describe_pod(const Json& pod, const std::string& kubectl, std::string reason, const std::string& predicate,
                     std::string detail) {
  return {std::move(reason), "Pod " + object_name(pod) + " " + predicate, std::move(detail), "See its events",
          kubectl + " describe pod " + object_arguments(pod)};
}

// A container's termination message is its own output, which may contain secrets, so it is left out.
std::optional<Finding> container_finding(const Json& pod, const Json& container, const std::string& kubectl,
                                         WallTime now) {
  const std::string waiting = json::str(container, {"state", "waiting", "reason"});
  const bool backs_off = waiting == "CrashLoopBackOff";
  if (!waiting.empty() && !backs_off && waiting != "ContainerCreating" && waiting != "PodInitializing")
    return describe_pod(pod, kubectl, "PodCannotStart", "cannot start (" + waiting + ")",
                        json::str(container, {"state", "waiting", "message"}));

  const bool has_exited = json::find(container, "state").contains("terminated");
  const Json& last_exit = json::find(container, {has_exited ? "state" : "lastState", "terminated"});
  const int64_t code = json::integer(last_exit, "exitCode"), restarts = json::integer(container, "restartCount");
  // Between two crashes a container can be running and ready.
  const bool crashed_recently =
      restarts >= kRestartsOfCrashLoop && is_within_grace(json::str(last_exit, "finishedAt"), now);
  if (!backs_off && (code == 0 || !(has_exited || crashed_recently))) return std::nullopt;
  const std::string name = json::str(container, "name");
  const bool is_final = api::is_pod_terminal(pod);
  return Finding{
      is_final ? "PodFailed" : "PodCrashing",
      "Pod " + object_name(pod) + (is_final ? " has failed" : " is crashing") + ": container " + name +
          (json::str(last_exit, "reason") == "OOMKilled" ? " ran out of memory"
                                                         : " exited with code " + std::to_string(code)),
      "", "Read its log",
      kubectl + " logs " + object_arguments(pod) + " -c " + shell_word(name) + (has_exited || backs_off ? "" : " -p")};
}

// Omits the scheduler's note on preemption, which would crowd out the cause.
std::string scheduling_obstacle(const Json& condition) {
  const std::string message = json::str(condition, "message");
  return message.substr(0, message.find(" preemption: "));
}

std::optional<Finding> pod_finding(const Json& pod, const std::string& kubectl, WallTime now) {
  const Json& status = json::find(pod, "status");
  if (const std::string deleted = json::str(pod, {"metadata", "deletionTimestamp"}); !deleted.empty()) {
    if (is_within_grace(deleted, now)) return std::nullopt;
    return describe_pod(pod, kubectl, "PodTerminating", "has been terminating" + for_how_long(deleted, now), "");
  }
  if (api::is_pod_terminal(pod) && status.contains("message"))
    return describe_pod(pod, kubectl, "PodFailed", "has failed", json::str(status, "message"));
  for (const char* list : {"initContainerStatuses", "containerStatuses"})
    for (const Json& container : json::list_of(status, list))
      if (auto finding = container_finding(pod, container, kubectl, now)) return finding;
  if (api::is_pod_ready(pod)) return std::nullopt;
  if (const Json& scheduled = api::find_condition(pod, "PodScheduled");
      json::str(scheduled, "reason") == "Unschedulable")
    return describe_pod(pod, kubectl, "PodPending", "cannot be scheduled", scheduling_obstacle(scheduled));

  const std::string created = json::str(pod, {"metadata", "creationTimestamp"});
  if (is_within_grace(created, now)) return std::nullopt;
  const Json& ready = api::find_condition(pod, "Ready");
  const std::string message = json::str(status, "message", json::str(ready, "message"));
  if (json::str(status, "phase") == "Pending")
    return describe_pod(pod, kubectl, "PodPending", "has been pending" + for_how_long(created, now), message);
  return describe_pod(pod, kubectl, "PodNotReady",
                      "has not been ready" + for_how_long(json::str(ready, "lastTransitionTime"), now), message);
}

}  // namespace

void check_pods(const Facts& facts, const Json& pods, const std::set<std::string>& down_nodes,
                const std::string& kubectl, Section& section) {
  size_t total = 0, ready = 0;
  for (const Json& pod : pods) {
    if (is_not_meant_to_run(pod)) continue;
    ++total;
    if (down_nodes.contains(json::str(pod, {"spec", "nodeName"}))) continue;
    if (auto finding = pod_finding(pod, kubectl, facts.now)) section.add(std::move(*finding));
    else if (api::is_pod_ready(pod)) ++ready;
  }
  section.summarize(ratio(ready, total, "pods ready"));
}

}  // namespace skerry::status
