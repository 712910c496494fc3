#include "node/pods/own/static_manifest.h"

#include <doctest/doctest.h>

namespace skerry::agent {

TEST_CASE("static pods: a file is the same pod for as long as it means the same") {
  const std::string text = "{kind: Pod, metadata: {name: a, uid: ../x}, spec: {containers: [{name: c, image: i}]}}";
  const Json pod = static_pod_of(text, "n").value();
  const std::string uid = json::str(pod, {"metadata", "uid"});
  CHECK(json::str(pod, {"metadata", "name"}) == "a-n");
  CHECK(json::str(pod, {"spec", "restartPolicy"}) == "Always");
  CHECK(uid.size() == 32);
  CHECK(static_pod_of("# why\n" + text, "n").value() == pod);
  CHECK(json::str(static_pod_of(text, "m").value(), {"metadata", "uid"}) != uid);
  CHECK(mirrored_uid(mirror_pod_of(pod, "u")) == uid);
}

TEST_CASE("static pods: what is none") {
  for (std::string text :
       {"", "[1]", "{", "kind: Service", "kind: Pod", "{kind: Pod, spec: 1}", "{kind: Pod, metadata: []}",
        "{kind: Pod, metadata: {name: ../a}, spec: {containers: [{name: c, image: i}]}}",
        "{kind: Pod, metadata: {name: a}, spec: {containers: [{name: c, image: i}], imagePullSecrets: [{name: s}]}}"})
    CHECK_MESSAGE(!static_pod_of(text, "n"), text);
}

}  // namespace skerry::agent
