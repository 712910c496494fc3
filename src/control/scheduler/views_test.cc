#include <doctest/doctest.h>

#include "control/scheduler/test_objects.h"

using namespace skerry;
using namespace skerry::scheduler;

TEST_CASE("views: a pod that is bound or reports its status is not parsed again, and has the same view") {
  const Json pod = scheduler::test::pod_json("p", scheduler::test::asking(2), "{generation: 1, labels: {app: a}}");
  const auto before = api::Object::from_json(pod);
  const PodPtr old = parse_pod(*before);
  const auto changed = [&](const char* patch) {
    Json value = pod;
    value["spec"]["nodeName"] = "n";
    value.merge_patch(*json::parse_yaml(patch));
    return api::Object::from_json(value);
  };
  for (const char* patch : {"{}", "{status: {phase: Running, startTime: '2026-01-01T00:00:00Z'}}",
                            "{status: {phase: Succeeded}}", "{status: {phase: Failed}}"}) {
    CAPTURE(patch);
    const PodPtr advanced = advance_pod(*old, *before, *changed(patch)), parsed = parse_pod(*changed(patch));
    REQUIRE(advanced);
    CHECK(advanced->shape == old->shape);
    const auto fields = [](const PodView& v) {
      return std::tie(v.key, v.uid, v.node, *v.shape, v.started, v.deleting, v.preempted, v.ended, v.succeeded,
                      v.wishes);
    };
    CHECK((fields(*advanced) == fields(*parsed)));
  }
  for (const char* patch : {"{metadata: {generation: 2}}", "{metadata: {labels: {app: b}}}", "{metadata: {uid: other}}",
                            "{metadata: {deletionTimestamp: '2026-01-01T00:00:00Z'}}", "{spec: {nodeName: null}}",
                            "{metadata: {ownerReferences: [{uid: o, controller: true}]}}"}) {
    CAPTURE(patch);
    CHECK_FALSE(advance_pod(*old, *before, *changed(patch)));
  }
}

TEST_CASE("views: only pods that are alike share a shape") {
  RecentShapes shapes;
  const auto shape_of = [&](const std::string& name, int cpus) {
    const auto pod = parse_pod(*api::Object::from_json(scheduler::test::pod_json(name, scheduler::test::asking(cpus))));
    shapes.share(*pod);
    return pod->shape;
  };
  const auto first = shape_of("a", 1);
  CHECK(shape_of("b", 1) == first);
  CHECK(shape_of("c", 2)->requests.cpu == 2000);
}
