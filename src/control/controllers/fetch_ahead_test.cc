#include "control/controllers/fetch_ahead.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::controllers;

TEST_CASE("fetch ahead: the annotation is true, false or a time") {
  const std::pair<const char*, int64_t> rows[] = {{"", 0},    {"false", 0}, {"true", 3600}, {"90m", 5400},
                                                  {"0s", -1}, {"yes", -1},  {"9000h", -1}};
  for (const auto& [text, wanted] : rows) {
    Json workload;
    workload["metadata"]["annotations"]["skerry.io/fetch-ahead"] = text;
    const auto limit = fetch_ahead_limit(workload);
    CHECK((limit ? limit->value_or(seconds(0)).count() : -1) == wanted);
  }
}

TEST_CASE("fetch ahead: a timeout is not reported as success when the cached workload does not show it yet") {
  const std::pair<FetchProgress, std::string> rows[] = {
      {{false, true, true, ""}, "Fetching"},         {{false, false, false, "Fetching"}, "Fetched"},
      {{true, true, true, "Fetching"}, "TimedOut"},  {{true, false, true, "TimedOut"}, "TimedOut"},
      {{true, false, true, "Fetching"}, "TimedOut"}, {{true, false, false, "TimedOut"}, "TimedOut"},
      {{true, false, false, "Fetching"}, "Fetched"}, {{true, false, true, "Fetched"}, "Fetched"},
      {{false, false, true, "Fetching"}, "Fetched"}};
  for (const auto& [progress, wanted] : rows) CHECK(std::string(fetch_reason(progress)) == wanted);
}

TEST_CASE("fetch ahead: its pod has the template's images and pull secrets, and nothing else of it") {
  const Json workload =
      Json::parse(R"({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "a", "uid": "u"},
    "spec": {"template": {"metadata": {"labels": {"app": "a"}}, "spec": {"imagePullSecrets": [{"name": "s"}], "hostNetwork": true,
      "runtimeClassName": "host",
      "volumes": [{"name": "keys", "secret": {"secretName": "k"}}, {"name": "model", "image": {"reference": "model:2"}}],
      "containers": [{"name": "c", "image": "app:2", "ports": [{"hostPort": 80}], "envFrom": [{"secretRef": {"name": "k"}}]}]}}}})");
  Json old = Json::parse(R"({"spec": {"nodeName": "n", "containers": [{"image": "app:2"}]}})");
  const Json pod = fetching_pod(workload, old);
  CHECK(pod["spec"]["nodeName"] == "n");
  CHECK(pod["spec"]["imagePullSecrets"][0]["name"] == "s");
  CHECK(pod["spec"]["runtimeClassName"] == "host");
  CHECK(pod["spec"]["volumes"].size() == 1);
  for (const char* word : {"hostPort", "hostNetwork", "secretRef", "\"app\"", "controller"})
    CHECK(pod.dump().find(word) == std::string::npos);
  old["spec"]["volumes"] = pod["spec"]["volumes"];
  CHECK(fetching_pod(workload, old).is_null());
}
