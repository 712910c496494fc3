#include "control/controllers/storage/binding_plan.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

namespace skerry::controllers {
namespace {

api::ObjectPtr binding_sample(const std::string& usual, const std::string& changes) {
  Json value = *json::parse_yaml(usual);
  value.merge_patch(*json::parse_yaml("{" + changes + "}"));
  return api::Object::from_json(value);
}

api::storage::Claim claim_to_bind(const std::string& changes) {
  return api::storage::Claim(
      binding_sample("{metadata: {namespace: ns, name: c, uid: u}, spec: {accessModes: [ReadWriteOnce], resources: "
                     "{requests: {storage: 2Gi}}}}",
                     changes));
}

api::storage::Volume volume_to_bind(const std::string& changes, size_t number = 0) {
  return api::storage::Volume(binding_sample(
      "{metadata: {name: v" + std::to_string(number) +
          "}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 2Gi}}, status: {phase: Available}}",
      changes));
}

}  // namespace

TEST_CASE("binding: what becomes of a claim") {
  const std::string named = "spec: {volumeName: v0}", gold = "spec: {storageClassName: gold}";
  const std::string bound = named + ", metadata: {annotations: {pv.kubernetes.io/bind-completed: 'yes'}}";
  const std::string kept = "spec: {claimRef: {namespace: ns, name: c}}",
                    taken = "spec: {claimRef: {namespace: ns, name: c, uid: earlier}}";
  const std::string small = "spec: {capacity: {storage: 1Gi}}", large = "spec: {capacity: {storage: 9Gi}}";
  const std::string late = "provisioner: p, volumeBindingMode: WaitForFirstConsumer";
  const std::string deleting = "metadata: {deletionTimestamp: '2026-01-01T00:00:00Z'}";
  struct Row {
    std::string claim;
    std::vector<std::string> volumes;
    std::string storage_class, expected;
  };
  for (const Row& row : std::vector<Row>{
           {"", {small, large, ""}, "", "bind v2"},
           {"", {"spec: {accessModes: [ReadWriteOnce, ReadWriteMany]}", large}, "", "bind v1"},
           {"", {"", kept}, "", "bind v1"},
           {"", {small, gold, taken, deleting, "status: {phase: Released}"}, "", "wait FailedBinding"},
           {"", {"spec: {volumeMode: Block}", "spec: {accessModes: [ReadOnlyMany]}"}, "", "wait FailedBinding"},
           {"", {"spec: {volumeAttributesClassName: fast}"}, "", "wait FailedBinding"},
           {"spec: {selector: {matchLabels: {a: b}}}", {"", "metadata: {labels: {a: b}}"}, "", "bind v1"},
           {deleting, {""}, "", "wait"},
           {gold, {}, "", "wait ProvisioningFailed"},
           {gold, {}, "provisioner: kubernetes.io/no-provisioner", "wait ProvisioningFailed"},
           {gold, {""}, "provisioner: p", "provision ExternalProvisioning"},
           {gold, {gold}, late, "wait WaitForFirstConsumer"},
           {gold, {kept}, late, "bind v0"},
           {gold + ", metadata: {annotations: {volume.kubernetes.io/selected-node: a}}",
            {gold},
            late,
            "provision ExternalProvisioning"},
           {named, {}, "", "wait"},
           {named, {large}, "", "bind v0"},
           {named, {small}, "", "wait VolumeMismatch"},
           {named, {taken}, "", "wait FailedBinding"},
           {bound, {}, "", "lose ClaimLost"},
           {bound, {taken}, "", "lose ClaimMisbound"},
           {bound, {""}, "", "bind v0"},
           {bound, {small}, "", "bind v0 ExternalExpanding"},
       }) {
    AroundClaim around;
    for (auto& volume : row.volumes) around.volumes.push_back(volume_to_bind(volume, around.volumes.size()));
    if (!row.storage_class.empty()) around.storage_class.emplace(*binding_sample("{}", row.storage_class));
    const ClaimStep step = next_for_claim(claim_to_bind(row.claim), around);
    std::string told = std::vector{"wait", "bind", "take class", "provision", "lose"}[step.kind];
    if (step.volume) told += " " + step.volume->meta().name;
    if (!step.event.reason.empty()) told += " " + step.event.reason;
    CHECK_MESSAGE(told == row.expected, row.claim);
  }
}

TEST_CASE("binding: what becomes of a volume") {
  const auto given = [](const std::string& policy, const std::string& annotations = "") {
    return "spec: {claimRef: {namespace: ns, name: c, uid: u}, persistentVolumeReclaimPolicy: " + policy +
           "}, metadata: {annotations: {" + annotations + "}}";
  };
  const std::string made = "pv.kubernetes.io/provisioned-by: p", elsewhere = "spec: {volumeName: other}";
  struct Row {
    std::string volume, claim, expected;
  };
  for (const Row& row : std::vector<Row>{
           {"status: {phase: Released}", "gone", "Available"},
           {"spec: {claimRef: {namespace: ns, name: c}}", "gone", "Available"},
           {given("Retain"), "", "Available"},
           {given("Retain"), "spec: {volumeName: v0}", "Bound"},
           {given("Retain"), "spec: {volumeName: v0}, metadata: {uid: later}", "Released"},
           {given("Delete", made), "gone", "Released"},
           {given("Delete"), "gone", "Failed"},
           {given("Recycle"), "gone", "Failed"},
           {given("Delete", made), elsewhere, "Released"},
           {given("Retain", made), elsewhere, "Available again"},
           {given("Delete", made + ", pv.kubernetes.io/bound-by-controller: 'yes'"), elsewhere, "Available again"},
       }) {
    std::optional<api::storage::Claim> claim;
    if (row.claim != "gone") claim = claim_to_bind(row.claim);
    const VolumeStep step = next_for_volume(volume_to_bind(row.volume), claim ? &*claim : nullptr);
    CHECK_MESSAGE(step.phase + (step.unbind ? " again" : "") == row.expected, row.volume << " with " << row.claim);
  }
}

TEST_CASE("binding: a volume that was given in vain is as it was before") {
  const auto undone = [](const std::string& changes) {
    const Json given = api::storage::given_to(volume_to_bind(changes), claim_to_bind(""));
    const api::storage::Volume after(
        api::Object::from_json(unbound_volume(api::storage::Volume(api::Object::from_json(given)))));
    return after.claim + after.claim_uid;
  };
  CHECK(undone("") == "");
  CHECK(undone("spec: {claimRef: {namespace: ns, name: c}}") == "ns/c");
}

TEST_CASE("binding: a claim takes size and attributes of its volume only once") {
  Json claim = claim_to_bind("").object->json();
  claim["status"] = bound_claim_status(claim, volume_to_bind("spec: {volumeAttributesClassName: slow}").object->json());
  CHECK(claim["status"]["capacity"]["storage"] == "2Gi");
  CHECK(claim["status"]["currentVolumeAttributesClassName"] == "slow");
  const auto changed = volume_to_bind("spec: {volumeAttributesClassName: fast, capacity: {storage: 3Gi}}");
  CHECK(bound_claim_status(claim, changed.object->json()) == claim["status"]);
}

}  // namespace skerry::controllers
