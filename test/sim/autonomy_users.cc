// Users who say what becomes of pods while their nodes are not heard.
#include "kube/api/autonomy.h"
#include "users.h"

namespace skerry::sim {

const char* some_autonomy() {
  static constexpr const char* kWords[] = {"keep", "evict", "evict", "45s", "2m"};
  return kWords[below(std::size(kWords))];
}

void User::change_nodes() {
  begin([this] {
    pause(kMinute);
    Json patch;
    if (one_in(2)) patch["metadata"]["labels"]["shelf"] = std::to_string(below(3));
    else patch["metadata"]["annotations"][api::kAutonomy] = one_in(5) ? Json() : Json(some_autonomy());
    (void)uplink_.patch(api::kNodes, "", kFickleNode, api::PatchType::kMerge, patch);
  });
}

void User::run_writer() {
  begin([this, word = some_autonomy()] {
    pause(kMinute);
    Json spec = {{"storageClassName", kWriter}, {"accessModes", {"ReadWriteOnce"}}};
    Json claim = {{"metadata", {{"name", kWriter}}}, {"spec", spec}}, volume = claim;
    claim["spec"]["resources"]["requests"]["storage"] = volume["spec"]["capacity"]["storage"] = "1Gi";
    volume["spec"]["hostPath"]["path"] = "/proc";
    const auto is_there = [&](const api::Gvr& gvr, const char* ns, const Json& object) {
      return uplink_.get(gvr, ns, kWriter) || uplink_.create(gvr, ns, object);
    };
    const Json labels = {{kLabel, kWriter}};
    Json set = {{"metadata", {{"name", kWriter}}}};
    set["spec"] = {{"selector", {{"matchLabels", labels}}}, {"strategy", {{"type", "Recreate"}}}};
    set["spec"]["template"] = {
        {"metadata", {{"labels", labels}, {"annotations", {{api::kAutonomy, word}}}}},
        {"spec",
         {{"terminationGracePeriodSeconds", 5},
          {"containers",
           {{{"name", "main"}, {"image", "writer:1"}, {"volumeMounts", {{{"name", "data"}, {"mountPath", "/data"}}}}}}},
          {"volumes", {{{"name", "data"}, {"persistentVolumeClaim", {{"claimName", kWriter}}}}}}}}};
    if (is_there(api::kPersistentVolumes, "", volume) && is_there(api::kPersistentVolumeClaims, kNamespace, claim) &&
        is_there(api::kDeployments, kNamespace, set))
      while (!stopping_) (void)wait_on(&stopping_);
  });
}

}  // namespace skerry::sim
