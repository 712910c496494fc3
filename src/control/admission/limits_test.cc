// LimitRanger and the default classes.
#include <doctest/doctest.h>

#include "control/admission/plugins.h"
#include "kube/api/catalog.h"
#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::admission;

namespace {

Json yaml_value(const std::string& text) {
  auto value = json::parse_yaml(text);
  REQUIRE_MESSAGE(value, text);
  return std::move(*value);
}

// What is there, all of one kind.
Reader reader_of(const std::vector<std::string>& texts) {
  std::vector<api::ObjectPtr> objects;
  for (const std::string& text : texts) objects.push_back(api::Object::from_json(yaml_value(text)));
  return {nullptr, [objects](const api::Gvr&, const std::string&) { return objects; }, nullptr};
}

// Both moments of a creation, or of an update of `old`. The message, or "".
std::string admit(Plugin& plugin, const api::Gvr& gvr, Json& object, const Json* old = nullptr) {
  static const api::Catalog catalog;
  api::Request request;
  request.gvr = gvr;
  request.ns = "a";
  Attempt attempt{request, *catalog.find(gvr), old ? api::Verb::kUpdate : api::Verb::kCreate, &object, old, {}};
  Status done = plugin.mutate(attempt, object);
  if (done) done = plugin.validate(attempt);
  return done ? "" : done.error().message;
}

}  // namespace

TEST_CASE("limit ranger: what is beyond the limits is refused in Kubernetes' words") {
  struct Row {
    std::string limit, pod, expected;
  };
  const std::string small = "{containers: [{name: c, resources: {requests: {cpu: 100m}, limits: {cpu: 200m}}}]}";
  const std::string two =
      "{initContainers: [{name: i, resources: {requests: {cpu: 300m}, limits: {cpu: 300m}}}], "
      "containers: [{name: c, resources: {requests: {cpu: 100m}, limits: {cpu: 200m}}}, "
      "{name: d, resources: {requests: {cpu: 100m}, limits: {cpu: 200m}}}]}";
  const std::string bare = "{containers: [{name: c}, {name: d}]}";
  const Row rows[] = {
      {"{type: Container, min: {cpu: 50m}, max: {cpu: 0.2}}", small, ""},
      {"{type: Container, min: {cpu: 150m}}", small, "minimum cpu usage per Container is 150m, but request is 100m"},
      {"{type: Container, max: {cpu: 150m}}", small, "maximum cpu usage per Container is 150m, but limit is 200m"},
      {"{type: Container, min: {memory: 1024Ki}}", small,
       "minimum memory usage per Container is 1Mi.  No request is specified"},
      {"{type: Container, max: {memory: 1Gi}}", bare,
       "maximum memory usage per Container is 1Gi.  No limit is specified"},  // once for both
      {"{type: Container, min: {cpu: 250m}}", two, "minimum cpu usage per Container is 250m, but request is 100m"},
      {"{type: Container, min: {cpu: 1}, max: {cpu: 100m}}", small,
       "[minimum cpu usage per Container is 1, but request is 100m, maximum cpu usage per Container is 100m, but limit "
       "is 200m]"},
      {"{type: Container, maxLimitRequestRatio: {cpu: 2}}", small, ""},
      {"{type: Container, maxLimitRequestRatio: {cpu: 1500m}}", small,
       "cpu max limit to request ratio per Container is 1500m, but provided ratio is 2.000000"},
      {"{type: Container, maxLimitRequestRatio: {cpu: 2}}", "{containers: [{name: c}]}",
       "cpu max limit to request ratio per Container is 2, but no request is specified or request is 0"},
      {"{type: Pod, max: {cpu: 400m}}", two, ""},
      {"{type: Pod, max: {cpu: 399m}}", two, "maximum cpu usage per Pod is 399m, but limit is 400m"},
      {"{type: Pod, min: {cpu: 301m}}", two, "minimum cpu usage per Pod is 301m, but request is 300m"},
      {"{type: PersistentVolumeClaim, max: {storage: 1Gi}}", small, ""},
  };
  for (const Row& row : rows) {
    CAPTURE(row.limit);
    auto plugin = make_limit_ranger(reader_of({"{metadata: {name: l}, spec: {limits: [" + row.limit + "]}}"}));
    Json pod = yaml_value("{metadata: {name: p}, spec: " + row.pod + "}");
    CHECK(admit(*plugin, api::kPods, pod) == (row.expected.empty() ? "" : "pods \"p\" is forbidden: " + row.expected));
    CHECK(admit(*plugin, api::kPods, pod, &pod) == "");  // what was there before the limits stays
  }
}

TEST_CASE("limit ranger: containers that do not say get the defaults, and the pod tells of it") {
  auto plugin = make_limit_ranger(
      reader_of({"{metadata: {name: l}, spec: {limits: [{type: Container, default: {cpu: 200m, memory: 64Mi}, "
                 "defaultRequest: {cpu: 100m}}, {type: Pod, default: {cpu: 9}}]}}"}));
  Json pod = yaml_value(
      "{metadata: {name: p}, spec: {initContainers: [{name: i}], "
      "containers: [{name: c, resources: {limits: {cpu: 1}, requests: {cpu: 1}}}]}}");
  CHECK(admit(*plugin, api::kPods, pod) == "");
  CHECK(pod["spec"]["containers"][0]["resources"] ==
        yaml_value("{limits: {cpu: 1, memory: 64Mi}, requests: {cpu: 1}}"));
  CHECK(pod["spec"]["initContainers"][0]["resources"] ==
        yaml_value("{limits: {cpu: 200m, memory: 64Mi}, requests: {cpu: 100m}}"));
  CHECK(pod["metadata"]["annotations"]["kubernetes.io/limit-ranger"] ==
        "LimitRanger plugin set: memory limit for container c; cpu request for init container i; cpu, memory limit for "
        "init container i");
  Json again = pod;
  CHECK(admit(*plugin, api::kPods, again) == "");
  CHECK(again == pod);
}

TEST_CASE("limit ranger: claims have a least and a most, also when they grow") {
  auto plugin = make_limit_ranger(reader_of(
      {"{metadata: {name: l}, spec: {limits: [{type: PersistentVolumeClaim, min: {storage: 1Gi}, max: {storage: "
       "2Gi}}]}}"}));
  auto claim = [](const std::string& size) {
    return yaml_value("{metadata: {name: c}, spec: {resources: {requests: {storage: " + size + "}}}}");
  };
  Json good = claim("2Gi"), small = claim("1Mi"), large = claim("3Gi");
  CHECK(admit(*plugin, api::kPersistentVolumeClaims, good) == "");
  CHECK(
      admit(*plugin, api::kPersistentVolumeClaims, small) ==
      "persistentvolumeclaims \"c\" is forbidden: minimum storage usage per PersistentVolumeClaim is 1Gi, but request "
      "is 1Mi");
  CHECK(
      admit(*plugin, api::kPersistentVolumeClaims, large, &good) ==
      "persistentvolumeclaims \"c\" is forbidden: maximum storage usage per PersistentVolumeClaim is 2Gi, but request "
      "is 3Gi");
  Json leaving = large;
  leaving["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
  CHECK(admit(*plugin, api::kPersistentVolumeClaims, large, &leaving) == "");
}

TEST_CASE("default classes: the newest that is marked, for who names none") {
  const std::string mark = "storageclass.kubernetes.io/is-default-class: \"true\"";
  auto plugin = make_default_storage_class(reader_of({
      "{metadata: {name: a, creationTimestamp: \"2026-01-01T00:00:00Z\", annotations: {" + mark + "}}}",
      "{metadata: {name: b, creationTimestamp: \"2026-01-02T00:00:00Z\", annotations: {" + mark + "}}}",
      "{metadata: {name: c, creationTimestamp: \"2026-01-02T00:00:00Z\", annotations: {" + mark + "}}}",
      "{metadata: {name: d, creationTimestamp: \"2026-01-03T00:00:00Z\"}}",
  }));
  struct Row {
    std::string claim, expected;
  };
  for (const Row& row : std::vector<Row>{
           {"{metadata: {name: x}, spec: {}}", "b"},
           {"{metadata: {name: x}, spec: {storageClassName: own}}", "own"},
           {"{metadata: {name: x}, spec: {storageClassName: \"\"}}", ""},
           {"{metadata: {name: x, annotations: {volume.beta.kubernetes.io/storage-class: own}}, spec: {}}", ""},
       }) {
    CAPTURE(row.claim);
    Json claim = yaml_value(row.claim);
    CHECK(admit(*plugin, api::kPersistentVolumeClaims, claim) == "");
    CHECK(json::str(claim, {"spec", "storageClassName"}) == row.expected);
  }
  const api::Gvr ingresses{"networking.k8s.io", "v1", "ingresses"};
  Json ingress = yaml_value("{metadata: {name: i}, spec: {}}");
  CHECK(admit(*make_default_ingress_class(reader_of({"{metadata: {name: nginx}}"})), ingresses, ingress) == "");
  CHECK(!ingress["spec"].contains("ingressClassName"));
  auto other = make_default_ingress_class(
      reader_of({"{metadata: {name: nginx, annotations: {ingressclass.kubernetes.io/is-default-class: \"true\"}}}"}));
  CHECK(admit(*other, ingresses, ingress) == "");
  CHECK(ingress["spec"]["ingressClassName"] == "nginx");
}
