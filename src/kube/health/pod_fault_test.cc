#include "kube/health/pod_fault.h"

#include <doctest/doctest.h>

#include "kube/health/failed_pull.h"
#include "lib/json/yaml.h"

namespace skerry::health {
namespace {

WallTime at_minute(const std::string& minute_and_second) {
  return *parse_rfc3339("2030-01-01T12:" + minute_and_second + "Z");
}

// An exit after a run of ten seconds.
std::string short_run(const std::string& fields = "exitCode: 3") {
  return "{terminated: {startedAt: '2030-01-01T12:00:00Z', finishedAt: '2030-01-01T12:00:10Z', " + fields + "}}";
}

Json pod_with_container(const std::string& fields, const std::string& spec = "") {
  return json::parse_yaml("{spec: {" + spec + "}, status: {containerStatuses: [{name: db, image: 'db:1', " + fields +
                          "}]}}")
      .value();
}

std::string fault_as_text(const Json& pod, const std::string& time = "00:30") {
  const auto found = pod_fault(pod, at_minute(time));
  return found ? found->reason + ": " + found->message : "";
}

const std::string kRunningAgain = "state: {running: {startedAt: '2030-01-01T12:00:20Z'}}, ready: true, lastState: ";

TEST_CASE("pod_fault: a crash loop has the same words in each of its states, and ends after a longer run") {
  const Json running = pod_with_container("restartCount: 2, " + kRunningAgain + short_run());
  for (const Json& pod :
       {running, pod_with_container("restartCount: 1, state: " + short_run()),
        pod_with_container("restartCount: 9, state: {waiting: {reason: CrashLoopBackOff}}, lastState: " + short_run())})
    CHECK(fault_as_text(pod) == "CrashLoop: container db exited with code 3");
  CHECK((pod_fault(running, at_minute("00:30"))->until == at_minute("00:50")));
  CHECK(fault_as_text(running, "00:50").empty());
}

TEST_CASE("pod_fault: only repeated, short runs are a crash loop") {
  const auto restarted = [](int count, const std::string& exit) {
    return pod_with_container("restartCount: " + std::to_string(count) + ", " + kRunningAgain + exit);
  };
  CHECK(fault_as_text(restarted(1, short_run()), "00:25").starts_with("PodRestarted"));
  CHECK(fault_as_text(restarted(1, short_run())).empty());
  CHECK(fault_as_text(restarted(5, short_run("exitCode: 255, reason: Unknown"))).empty());
  CHECK(fault_as_text(restarted(5,
                                "{terminated: {exitCode: 1, startedAt: '2030-01-01T01:00:00Z', "
                                "finishedAt: '2030-01-01T12:00:10Z'}}"))
            .empty());
  CHECK(fault_as_text(restarted(2, short_run("exitCode: 137, reason: OOMKilled"))) ==
        "OOMKilled: container db ran out of memory and was OOM killed (exit code 137)");
  CHECK(fault_as_text(restarted(2, short_run("exitCode: 1, message: a password"))).find("password") ==
        std::string::npos);
  CHECK(fault_as_text(pod_with_container("state: " + short_run(), "restartPolicy: Never")).starts_with("PodFailed"));
  CHECK(fault_as_text(
            pod_with_container("restartCount: 3, state: " + short_run("exitCode: 0"), "restartPolicy: OnFailure"))
            .empty());
}

TEST_CASE("pod_fault: a reboot soon after a restart is no crash loop") {
  Json pod = pod_with_container("restartCount: 2, " + kRunningAgain + short_run("exitCode: 137"));
  for (const auto& [sandbox_ready, is_loop] : {std::pair("00:00", true), std::pair("00:19", false)}) {
    pod["status"]["conditions"][0] = {{"type", "PodReadyToStartContainers"},
                                      {"lastTransitionTime", format_rfc3339(at_minute(sandbox_ready))}};
    CHECK(fault_as_text(pod).starts_with("CrashLoop") == is_loop);
  }
}

TEST_CASE("pod_fault: the cause that a node publishes counts while a container waits with its error") {
  Json pod = pod_with_container("state: {waiting: {reason: ErrImagePull, message: 'GET http://r: not found'}}");
  pod["status"]["conditions"] =
      json::parse_yaml("[{type: skerry.io/ImagePullFailed, reason: ImagePullDenied}]").value();
  Json& message = pod["status"]["conditions"][0]["message"];
  message = FailedPull{reason::kImagePullDenied, "GET http://r: not found"}.condition_message("db:1");
  CHECK(fault_as_text(pod) == "ImagePullDenied: image not found or access denied: db:1");
  message = FailedPull{reason::kImagePullDenied, "an error from before a downgrade"}.condition_message("db:1");
  CHECK(fault_as_text(pod) == "ImageNotFound: image not found: db:1");
}

TEST_CASE("pod_fault: the failed pull of an older node is classified by its message") {
  const std::pair<std::string, std::string> cases[] = {
      {"not found", "ImageNotFound: image not found: db:1"},
      {"not found; before, mirror: GET https://mirror/v2/: EOF", "ImageNotFound: image not found: db:1"},
      {"GET https://r/v2/: EOF; before, mirror: db:1: not found",
       "RegistryUnreachable: registry unreachable: cannot pull db:1 (EOF); image not found on its mirror"},
      {"pull access denied, repository does not exist", "ImagePullDenied: image not found or access denied: db:1"},
      {"GET https://r/v2/: dial tcp: lookup r: no such host",
       "RegistryUnreachable: registry unreachable: cannot pull db:1 (no such host)"},
      {"unexpected status from GET request to https://r/v2/: 503",
       "RegistryUnreachable: registry unreachable: cannot pull db:1 (503)"},
      {"GET https://r/v2/: SSL certificate problem",
       "ImagePullFailed: cannot pull db:1: GET https://r/v2/: SSL certificate problem"},
      {"no space left on device", "ImagePullFailed: cannot pull db:1: no space left on device"},
  };
  for (const auto& [error, expected] : cases)
    for (const std::string reason : {"ErrImagePull", "ImagePullBackOff"}) {
      const std::string message = "failed to pull and unpack image \"db:1\": " + error;
      const Json pod = pod_with_container("state: {waiting: {reason: " + reason + ", message: '" + message + "'}}");
      CHECK(fault_as_text(pod) == expected);
    }
}

TEST_CASE("pod_fault: a container without an image is being pulled only once its sandbox is ready") {
  Json pod = pod_with_container("state: {waiting: {reason: ContainerCreating}}");
  CHECK(fault_as_text(pod).empty());
  pod["status"]["conditions"] = json::parse_yaml(
                                    "[{type: Initialized, status: 'True'}, {type: PodReadyToStartContainers, "
                                    "status: 'True', lastTransitionTime: '2030-01-01T12:00:00Z'}]")
                                    .value();
  CHECK(fault_as_text(pod, "00:01").empty());
  CHECK(fault_as_text(pod) == "ImagePulling: waiting for image db:1");
  pod["metadata"]["annotations"]["skerry.io/health"] = "ignore";
  CHECK(fault_as_text(pod).empty());
}

TEST_CASE("pod_fault: a ready pod that has restarted is not plainly healthy") {
  Json pod = pod_with_container("lastState: {}");
  pod["status"]["conditions"] = json::parse_yaml("[{type: Ready, status: 'True', observedGeneration: 1}]").value();
  CHECK(is_plainly_healthy(*api::Object::from_json(pod)));
  pod["status"]["containerStatuses"][0]["lastState"] = json::parse_yaml(short_run()).value();
  CHECK(!is_plainly_healthy(*api::Object::from_json(pod)));
}

}  // namespace
}  // namespace skerry::health
