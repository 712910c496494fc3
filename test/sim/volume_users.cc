// Users of claims and PersistentVolumes.
#include "users.h"

namespace skerry::sim {

void User::claim_volumes() {
  begin([this] {
    pause(20 * kSecond);
    const bool is_claim = !one_in(3);
    const api::Gvr& gvr = is_claim ? api::kPersistentVolumeClaims : api::kPersistentVolumes;
    const char* ns = is_claim ? kNamespace : "";
    const std::string name = "disk-" + std::to_string(below(is_claim ? 4 : 2));
    const auto there = uplink_.get(gvr, ns, name);
    if (there && is_claim) {
      (void)uplink_.remove(gvr, ns, name);
    } else if (there) {
      Json volume = (*there)->json();
      volume["spec"].erase("claimRef");
      if (volume["status"]["phase"] == "Released") (void)uplink_.update(gvr, ns, volume);
    } else {
      Json spec = {{"storageClassName", ""}, {"accessModes", {"ReadWriteOnce"}}};
      (is_claim ? spec["resources"]["requests"] : spec["capacity"])["storage"] = "1Gi";
      if (!is_claim) spec["hostPath"]["path"] = "/" + name;
      (void)uplink_.create(gvr, ns, {{"metadata", {{"name", name}}}, {"spec", spec}});
    }
  });
}

}  // namespace skerry::sim
