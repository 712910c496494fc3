// What test/e2e/api/validation cannot ask: fields that are newer than its recording, and objects of an earlier release.
#include <doctest/doctest.h>

#include "kube/api/catalog.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/validation.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"

namespace skerry::api {
namespace {

const Resource& row_of_pods() {
  static const Catalog catalog;
  return *catalog.find(kPods);
}

// More of its container and of its spec, each ending in a comma.
Json pod_having(const std::string& container, const std::string& spec = "", const std::string& status = "") {
  auto pod = json::parse_yaml("{metadata: {name: a, namespace: a}, status: {" + status + "}, spec: {" + spec +
                              " containers: [{" + container + " name: a, image: a}]}}");
  REQUIRE(pod);
  std::vector<std::string> warnings;
  REQUIRE(decode(row_of_pods(), *pod, FieldValidation::kStrict, warnings));
  REQUIRE(set_defaults(row_of_pods(), *pod));
  return *pod;
}

// The last word of the path of each.
std::string faulty_pod_fields(const Status& status) {
  if (status) return "";
  std::vector<std::string> fields;
  for (const ErrorCause& cause : status.error().details->causes) fields.emplace_back(split(cause.field, '.').back());
  return join(fields, " ");
}

TEST_CASE("validation: the newest fields of pods") {
  const char* file = "env: [{name: A, valueFrom: {fileKeyRef: {volumeName: v, path: a, key: A}}}],";
  const char* cases[][3] = {
      {"restartPolicy: Never, restartPolicyRules: [{action: Restart, exitCodes: {operator: In}}],", "", ""},
      {"restartPolicyRules: [{}],", "", "restartPolicy action exitCodes"},
      {"lifecycle: {stopSignal: SIGUSR1},", "", ""},
      {"lifecycle: {stopSignal: SIGUSR1},", "os: {name: windows},", "stopSignal"},
      {file, "volumes: [{name: v}],", ""},
      {file, "volumes: [{name: v, hostPath: {path: /}}],", "volumeName"},
      {"", R"(volumes: [{name: v, hostPath: {path: "/a/..\0"}}],)", "path"},
      {R"(volumeMounts: [{name: v, mountPath: "/proc\0"}],)", "volumes: [{name: v}],", "mountPath"},
      {"", "hostnameOverride: a.b,", ""},
      {"", "hostnameOverride: a.b, hostNetwork: true,", "hostnameOverride"},
      {"", "volumes: [{name: v, image: {reference: a}}],", ""},
      {"", "volumes: [{name: v, image: {pullPolicy: a}}],", "pullPolicy reference"},
  };
  for (const auto& [container, spec, faults] : cases)
    CHECK(faulty_pod_fields(validate_create(row_of_pods(), pod_having(container, spec))) == faults);
}

TEST_CASE("validation: a pod that an earlier release took can be written, but gets no new faults") {
  Json old = pod_having("", "os: {name: other},", "podIP: none");
  old["spec"]["containers"][0]["resources"] = {{"requests", {{"cpu", "1u"}}}};
  CHECK(faulty_pod_fields(validate_create(row_of_pods(), old)) == "os");
  Json now = old;
  now["status"]["phase"] = "Failed";
  CHECK(validate_update(row_of_pods(), now, old, "status"));
  REQUIRE(set_defaults(row_of_pods(), now));
  CHECK(validate_update(row_of_pods(), now, old));
  now["spec"]["containers"][0]["image"] = " a";
  CHECK(faulty_pod_fields(validate_update(row_of_pods(), now, old)) == "image");
}

TEST_CASE("validation: which containers may be told to run again") {
  auto again = [](const char* container, const std::string& list, const std::string& name) {
    auto pod = [&](const char* state) {
      return pod_having(container, "restartPolicy: Never, initContainers: [{name: i, image: a}],",
                        list + ": [{name: " + name + ", containerID: a, state: {" + state + ": {}}}]");
    };
    return validate_update(row_of_pods(), pod("running"), pod("terminated"), "status").has_value();
  };
  CHECK_FALSE(again("", "containerStatuses", "a"));
  CHECK_FALSE(again("restartPolicy: OnFailure,", "containerStatuses", "a"));
  CHECK(again("restartPolicy: Always,", "containerStatuses", "a"));
  CHECK(again("", "initContainerStatuses", "i"));
}

}  // namespace
}  // namespace skerry::api
