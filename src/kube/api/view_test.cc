#include "kube/api/view.h"

#include <doctest/doctest.h>

#include "kube/api/corev1.h"
#include "lib/json/yaml.h"

namespace skerry::api {
namespace {

template <class T>
concept HasAccessByKey = requires(T view) {
  view.member("phase");
};
static_assert(HasAccessByKey<json::View> && !HasAccessByKey<corev1::PodStatus>);

TEST_CASE("typed view: fields are read by their type, also inlined and absent ones") {
  const corev1::Pod pod(*Object::from_json(json::parse_yaml(R"(
metadata: {namespace: shop}
spec:
  containers: [{name: a, ports: [{containerPort: 80}], resources: {requests: {cpu: 250m}}}]
  volumes: [{name: v, hostPath: {path: /data}}]
status:
  podIPs: [{ip: 10.0.0.1}]
  conditions: [{type: ContainersReady, status: "True"}, {type: Ready, status: "False"}]
)")
                                               .value()));
  CHECK(pod.metadata().namespace_() == "shop");
  const corev1::Container container = pod.spec().containers().front();
  CHECK(container.ports().front().container_port() == 80);
  CHECK(container.ports().front().protocol("TCP") == "TCP");
  CHECK(container.resources().requests()["cpu"].milli_value() == 250);
  CHECK(pod.spec().volumes().front().host_path().path() == "/data");
  CHECK(pod.status().pod_ips().front().ip() == "10.0.0.1");
  CHECK(condition_in(pod, "Ready").status() == "False");
  CHECK_FALSE(condition_in(pod, "Initialized"));
  CHECK_FALSE(pod.spec().affinity().node_affinity());
}

TEST_CASE("typed view: a label or a value is not taken for an annotation") {
  const ObjectPtr node = Object::from_json(
      json::parse_yaml("metadata: {labels: {a.example/x: 'true'}, annotations: {b.example/y: a.example/x}}").value());
  CHECK_FALSE(annotations_in(*node).contains("a.example/x"));
  CHECK_FALSE(annotations_in(*node).has_key_with_prefix("a.example/"));
  CHECK(annotations_in(*node).has_key_with_prefix("b.example/"));
  CHECK(annotations_in(Object({}, make_bytes(node->json().dump(2)))).contains("b.example/y"));
}

}  // namespace
}  // namespace skerry::api
