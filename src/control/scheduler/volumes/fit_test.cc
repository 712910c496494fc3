#include "control/scheduler/volumes/fit.h"

#include <doctest/doctest.h>

#include "control/scheduler/test_objects.h"
#include "lib/base/strings.h"

namespace skerry::scheduler {
namespace {

api::ObjectPtr storage_sample(const std::string& yaml) {
  return api::Object::from_json(*json::parse_yaml("{" + yaml + "}"));
}

api::storage::Volume volume_in_rack(const std::string& name, const std::string& rack) {
  return api::storage::Volume(storage_sample("metadata: {name: " + name +
                                             "}, spec: {nodeAffinity: {required: {nodeSelectorTerms: "
                                             "[{matchExpressions: [{key: rack, operator: In, values: [" +
                                             rack + "]}]}]}}}"));
}

OpenClaim open_claim_of(const std::string& storage_class) {
  return {api::storage::Claim(storage_sample("spec: {storageClassName: s, resources: {requests: {storage: 2Gi}}}")),
          api::storage::Class(*storage_sample(storage_class))};
}

// The reasons, or else the volumes.
std::string volumes_on_node(const VolumeDemand& demand, const std::string& labels) {
  const VolumeFit fit = fit_volumes(demand, *test::make_node("here", "{metadata: {labels: {" + labels + "}}}"));
  std::vector<std::string> names;
  for (auto* volume : fit.volumes) names.push_back(volume ? volume->meta().name : "new");
  return join(fit.reasons.empty() ? names : fit.reasons, ",");
}

constexpr const char* kNoVolumeToBind = "node(s) didn't find available persistent volumes to bind";

}  // namespace

TEST_CASE("volumes: a pod goes where its volumes lie") {
  VolumeDemand demand{.bound = {volume_in_rack("one", "a"), volume_in_rack("two", "a")}};
  CHECK(volumes_on_node(demand, "rack: a") == "");
  CHECK(volumes_on_node(demand, "rack: b") == "node(s) didn't match PersistentVolume's node affinity");
  demand.bound = {
      api::storage::Volume(storage_sample("metadata: {labels: {failure-domain.beta.kubernetes.io/zone: ab__c}}"))};
  CHECK(volumes_on_node(demand, "") == "");
  CHECK(volumes_on_node(demand, "topology.kubernetes.io/zone: c") == "");
  CHECK(volumes_on_node(demand, "topology.kubernetes.io/zone: b") == "node(s) had no available volume zone");
}

TEST_CASE("volumes: each claim of a pod gets one of its own") {
  OpenClaim claim = open_claim_of("provisioner: kubernetes.io/no-provisioner");
  claim.volumes = {volume_in_rack("one", "a"), volume_in_rack("two", "b"), volume_in_rack("three", "a")};
  CHECK(volumes_on_node({.open = {claim, claim}}, "rack: a") == "one,three");
  CHECK(volumes_on_node({.open = {claim, claim}}, "rack: b") == kNoVolumeToBind);
  claim.storage_class.provisioner = "p";
  CHECK(volumes_on_node({.open = {claim, claim}}, "rack: b") == "two,new");
  claim.claim.selected_node = "here";
  CHECK(volumes_on_node({.open = {claim}}, "rack: a") == "new");
  claim.claim.selected_node = "there";
  CHECK(volumes_on_node({.open = {claim}}, "rack: a") == kNoVolumeToBind);
}

TEST_CASE("volumes: one is made only where its class allows it and its driver has room") {
  OpenClaim claim =
      open_claim_of("provisioner: p, allowedTopologies: [{matchLabelExpressions: [{key: rack, values: [a, b]}]}]");
  CHECK(volumes_on_node({.open = {claim}}, "rack: b") == "new");
  CHECK(volumes_on_node({.open = {claim}}, "rack: c") == kNoVolumeToBind);
  claim.room = room_for(claim.claim,
                        {storage_sample("storageClassName: s, capacity: 2Gi, nodeTopology: {matchLabels: {rack: a}}"),
                         storage_sample("storageClassName: s, capacity: 9Gi, maximumVolumeSize: 1Gi, nodeTopology: {}"),
                         storage_sample("storageClassName: s, capacity: 9Gi"),
                         storage_sample("storageClassName: other, capacity: 9Gi, nodeTopology: {}")});
  CHECK(volumes_on_node({.open = {claim}}, "rack: a") == "new");
  CHECK(volumes_on_node({.open = {claim}}, "rack: b") == "node(s) did not have enough free storage");
}

}  // namespace skerry::scheduler
