// Turns the causes of pods into findings.
#include "kube/health/pod_fault.h"
#include "kube/health/workloads.h"
#include "ops/status/checks.h"
#include "ops/status/wording.h"

namespace skerry::status {
namespace {

// The JSON output has coarser reasons than the health model.
Finding pod_finding(const Json& pod, const health::Cause& cause, const std::string& kubectl, WallTime now) {
  namespace reason = health::reason;
  Finding finding = finding_for(cause, "See its events", kubectl + " describe pod " + object_arguments(pod));
  const auto word = [&](const char* name, const std::string& predicate) {
    finding.reason = name;
    finding.cause = "Pod " + object_name(pod) + " " + predicate;
  };
  const std::string duration = for_how_long(cause, now);
  const bool waits = cause.reason == reason::kNotReady || cause.reason == reason::kUnschedulable ||
                     cause.reason == reason::kImagePulling;
  if (reason::is_crash(cause.reason)) word("PodCrashing", "is crashing");
  else if (cause.reason == reason::kFailed) word("PodFailed", "has failed");
  else if (cause.reason == reason::kTerminating) word("PodTerminating", "has been terminating" + duration);
  else if (!waits) word("PodCannotStart", "cannot start (" + cause.reason + ")");
  else if (json::str(pod, {"status", "phase"}) == "Running") word("PodNotReady", "has not been ready" + duration);
  else word("PodPending", "has been pending" + duration);

  if (const auto fault = health::pod_fault(pod, now); fault && !fault->container.empty()) {
    finding.advice = "Read its log";
    finding.command = kubectl + " logs " + object_arguments(pod) + " -c " + shell_word(fault->container) +
                      (fault->is_running ? " -p" : "");
  }
  return finding;
}

}  // namespace

void check_pods(const Facts& facts, const Json& pods, const std::set<std::string>& down_nodes,
                const std::string& kubectl, Section& section) {
  size_t total = 0, ready = 0;
  for (const Json& pod : pods) {
    const health::PodVerdict verdict =
        health::judge_pod(pod, facts.now, down_nodes.contains(json::str(pod, {"spec", "nodeName"})));
    total += verdict.should_run ? 1 : 0;
    ready += verdict.is_ready ? 1 : 0;
    if (verdict.cause) section.add(pod_finding(pod, *verdict.cause, kubectl, facts.now));
  }
  section.summarize(ratio(ready, total, "pods ready"));
}

}  // namespace skerry::status
