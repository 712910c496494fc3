#include "control/vpa/sizing.h"

#include <doctest/doctest.h>

#include "control/vpa/updater.h"
#include "lib/json/yaml.h"

namespace skerry::vpa {
namespace {

Json yaml(const std::string& text) { return *json::parse_yaml(text); }

Json autoscaler_with(const std::string& policy, bool confident = true) {
  return yaml(
      "{spec: {targetRef: {kind: Deployment, name: web}, resourcePolicy: {containerPolicies: [{containerName: '*', " +
      policy + "}]}}, status: {conditions: [{type: LowConfidence, status: '" + (confident ? "False" : "True") + R"('}],
    recommendation: {containerRecommendations: [{containerName: c, target: {cpu: 200m, memory: 100Mi},
      lowerBound: {cpu: 174m, memory: 87Mi}, upperBound: {cpu: 230m, memory: 115Mi}}]}}})");
}

Json sized(const std::string& resources, const Json& autoscaler, Occasion occasion = Occasion::kCreation,
           const std::string& range = "") {
  Json pod = yaml("{spec: {containers: [{name: c, resources: " + resources + "}]}}");
  const auto limit_range = api::Object::from_json(yaml("{spec: {limits: [{type: Container, " + range + "}]}}"));
  apply_changes(changes_for(pod, *Spec::parse(autoscaler), autoscaler, {limit_range}, occasion), pod);
  return pod["spec"]["containers"][0]["resources"];
}

TEST_CASE("vpa: requests become the target, and limits keep their ratio") {
  const Json plain = autoscaler_with("");
  CHECK(sized("{}", plain) == yaml("{requests: {cpu: 200m, memory: 100Mi}}"));
  const std::string limited = "{requests: {cpu: 100m, memory: 400Mi}, limits: {cpu: 150m, memory: 400Mi}}";
  CHECK(sized(limited, plain) == yaml("{requests: {cpu: 200m, memory: 100Mi}, limits: {cpu: 300m, memory: 100Mi}}"));
  CHECK(sized(limited, autoscaler_with("controlledValues: RequestsOnly")) ==
        yaml("{requests: {cpu: 150m, memory: 100Mi}, limits: {cpu: 150m, memory: 400Mi}}"));
  CHECK(sized(limited, autoscaler_with("mode: 'Off'")) == yaml(limited));
  CHECK(sized("{}", autoscaler_with("controlledResources: [memory]")) == yaml("{requests: {memory: 100Mi}}"));
  CHECK(sized(limited, plain, Occasion::kCreation, "max: {cpu: 250m}, min: {memory: 128Mi}") ==
        yaml("{requests: {cpu: 200m, memory: 128Mi}, limits: {cpu: 250m, memory: 128Mi}}"));
}

TEST_CASE("vpa: a young recommendation lowers nothing, and a pod within the bounds is not updated") {
  CHECK(sized("{requests: {cpu: 100m, memory: 1Gi}, limits: {memory: 2Gi}}", autoscaler_with("", false)) ==
        yaml("{requests: {cpu: 200m, memory: 1Gi}, limits: {memory: 2Gi}}"));
  const std::string near = "{requests: {cpu: 180m, memory: 110Mi}}";
  CHECK(sized(near, autoscaler_with(""), Occasion::kUpdate) == yaml(near));
}

TEST_CASE("vpa: an OOM kill raises the recommendation once, and the policy caps the target") {
  Json pod = yaml(R"({metadata: {uid: p}, spec: {containers: [{name: c, resources: {requests: {memory: 1000Mi}}}]},
    status: {containerStatuses: [{name: c, restartCount: 1, lastState: {terminated: {reason: OOMKilled}}}]}})");
  const auto metrics =
      api::Object::from_json(yaml("{metadata: {name: p}, containers: [{name: c, usage: {cpu: 1m, memory: 100Mi}}]}"));
  const Spec spec = *Spec::parse(autoscaler_with("maxAllowed: {memory: 1Gi}, minAllowed: {cpu: 50m}"));
  Recommender recommender;
  MonoTime now{};
  const auto after_rounds = [&](int rounds) {
    for (int i = 0; i < rounds; ++i) recommender.sample({{"p", pod}}, {metrics}, now += seconds(60));
    return recommender.recommend(spec, Json());
  };
  CHECK(after_rounds(4).empty());
  CHECK(after_rounds(1)[0]["target"] == yaml("{cpu: 50m, memory: 115Mi}"));  // That kill was before the first round.
  pod["status"]["containerStatuses"][0]["restartCount"] = 2;
  const Json entry = after_rounds(3)[0];
  CHECK(entry["uncappedTarget"]["memory"] == "1380Mi");
  CHECK(entry["target"]["memory"] == "1Gi");
}

TEST_CASE("vpa: a pod is evicted only while its workload can spare it") {
  const Json ready = yaml("{spec: {restartPolicy: Always}, status: {conditions: [{type: Ready, status: 'True'}]}}");
  Json unready = ready, of_job = ready, deleting = ready;
  unready["status"]["conditions"][0]["status"] = "False";
  of_job["spec"]["restartPolicy"] = "OnFailure";
  deleting["metadata"]["deletionTimestamp"] = "2027-01-01T00:00:00Z";
  Json killed = unready;
  killed["status"]["containerStatuses"] = yaml("[{lastState: {terminated: {reason: OOMKilled}}}]");
  CHECK(may_be_evicted(ready, {{"a", ready}, {"b", ready}}, 2));
  CHECK(!may_be_evicted(ready, {{"a", ready}}, 2));
  CHECK(!may_be_evicted(ready, {{"a", ready}, {"b", unready}}, 1));
  CHECK(!may_be_evicted(ready, {{"a", ready}, {"b", deleting}}, 1));
  CHECK(!may_be_evicted(of_job, {{"a", of_job}, {"b", of_job}}, 1));
  CHECK(!may_be_evicted(unready, {{"a", unready}, {"b", ready}}, 1));
  CHECK(may_be_evicted(killed, {{"a", killed}}, 2));
  Json with_killed_sidecar = unready;
  with_killed_sidecar["status"]["initContainerStatuses"] = killed["status"]["containerStatuses"];
  CHECK(may_be_evicted(with_killed_sidecar, {{"a", with_killed_sidecar}}, 2));
}

}  // namespace
}  // namespace skerry::vpa
