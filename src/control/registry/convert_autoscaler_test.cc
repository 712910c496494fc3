#include "control/registry/convert_autoscaler.h"

#include <doctest/doctest.h>

#include "kube/api/kinds.h"

using namespace skerry;
using namespace skerry::registry;

TEST_CASE("autoscalers: nothing is lost on the way through v1") {
  Json kept = Json::parse(R"({"apiVersion":"autoscaling/v2","metadata":{"name":"a"},
    "spec":{"behavior":{"scaleDown":{"selectPolicy":"Min"}},"metrics":[
      {"type":"Object","object":{"describedObject":{"kind":"K","name":"n"},"metric":{"name":"m"},
                                 "target":{"type":"AverageValue","averageValue":"2"}}},
      {"type":"External","external":{"metric":{"name":"m","selector":{}},"target":{"type":"Value","value":"3"}}},
      {"type":"Resource","resource":{"name":"cpu","target":{"type":"Utilization","averageUtilization":5}}}]},
    "status":{"currentMetrics":[{"type":"Pods","pods":{"metric":{"name":"m"},"current":{"averageValue":"1"}}}]}})");
  api::default_autoscaler(kept);
  Json shown = kept;
  autoscaler_to_v1(shown);
  CHECK(shown["spec"].dump() == R"({"minReplicas":1,"targetCPUUtilizationPercentage":5})");
  CHECK(shown["metadata"]["annotations"]["autoscaling.alpha.kubernetes.io/current-metrics"] ==
        R"([{"pods":{"currentAverageValue":"1","metricName":"m"},"type":"Pods"}])");
  autoscaler_to_v2(shown);
  CHECK(shown == kept);
}

TEST_CASE("autoscalers: annotations that cannot be read are dropped") {
  for (const char* text : {"[", "1", R"({"":1})", R"([{"pods":{"metricName":1}}])"}) {
    Json sent = {{"metadata", {{"annotations", {{"autoscaling.alpha.kubernetes.io/metrics", text}}}}},
                 {"status", Json::object()}};
    autoscaler_to_v2(sent);
    CHECK(sent["metadata"].empty());
    CHECK(sent["spec"]["metrics"][0]["resource"]["target"]["averageUtilization"] == 80);
  }
}
