#include "node/volumes/csi/plan.h"

#include <doctest/doctest.h>

#include "lib/json/patch.h"

namespace skerry::agent::csi {
namespace {

// Without a mode it is inline.
VolumeUse csi_use(const std::string& mode, const std::string& fs_type = "") {
  VolumeUse use{
      .pod_uid = "u", .name = "data", .source = {{"driver", "d"}, {"volumeHandle", "../h"}, {"fsType", fs_type}}};
  if (!mode.empty()) use.volume = {{"metadata", {{"name", "pv"}}}, {"spec", {{"accessModes", {mode}}}}};
  use.fs_group = 7;
  return use;
}

TEST_CASE("csi: no name leads out of kubelet's directory") {
  VolumeUse use = csi_use("ReadWriteOnce");
  CHECK(places_of("/k", use)->target.path == "/k/pods/u/volumes/kubernetes.io~csi/pv/mount");
  CHECK(places_of("/k", use)->staging.path.find("..") == std::string::npos);
  for (const char* bad : {"", "..", "a/b"}) {
    use.source["driver"] = bad;
    CHECK_FALSE(places_of("/k", use));
  }
}

TEST_CASE("csi: access modes, for drivers that tell writers apart and for others") {
  for (auto [mode, plain, apart] : {std::tuple("ReadWriteOnce", 1, 7),
                                    {"ReadWriteOncePod", 1, 6},
                                    {"ReadOnlyMany", 3, 3},
                                    {"ReadWriteMany", 5, 5},
                                    {"", 1, 7}}) {
    const Json::json_pointer at("/volume_capability/access_mode/mode");
    const bool right = request_for(csi_use(mode), {}, {})[at] == plain &&
                       request_for(csi_use(mode), {}, {Ability::kTellWritersApart})[at] == apart;
    CHECK(right);
  }
}

TEST_CASE("csi: who gives a volume to the pod's group") {
  const Json file = {{"fsGroupPolicy", "File"}}, none = {{"fsGroupPolicy", "None"}};
  CHECK(takes_fs_group(csi_use("ReadWriteOnce", "ext4"), {}, {}));
  CHECK_FALSE(takes_fs_group(csi_use("ReadWriteOnce"), {}, {}));
  CHECK_FALSE(takes_fs_group(csi_use("ReadWriteMany", "ext4"), {}, {}));
  CHECK_FALSE(takes_fs_group(csi_use("ReadWriteOnce", "ext4"), none, {}));
  CHECK(takes_fs_group(csi_use("ReadWriteMany"), file, {}));
  CHECK_FALSE(takes_fs_group(csi_use("ReadWriteMany"), file, {Ability::kMountGroup}));
  CHECK(request_for(csi_use(""), {}, {Ability::kMountGroup})["volume_capability"]["mount"]["volume_mount_group"] ==
        "7");
}

TEST_CASE("csi: a pod reaches a driver by itself only where the CSIDriver allows it") {
  const Json persistent = {{"volumeLifecycleModes", {"Persistent"}}},
             ephemeral = {{"volumeLifecycleModes", {"Ephemeral"}}};
  CHECK_FALSE(check_lifecycle(csi_use(""), {}));
  CHECK_FALSE(check_lifecycle(csi_use(""), persistent));
  CHECK(check_lifecycle(csi_use(""), ephemeral));
  CHECK(check_lifecycle(csi_use("ReadWriteOnce"), {}));
  CHECK_FALSE(check_lifecycle(csi_use("ReadWriteOnce"), ephemeral));
  CHECK(volume_of(csi_use("")).handle.starts_with("csi-"));
}

TEST_CASE("csi: a driver adds labels to its node and changes none") {
  Json info = {{"node_id", "n"}, {"accessible_topology", {{"segments", {{"zone", "a"}}}}}};
  const Json node = *node_patch({}, "d", info);
  CHECK(json::str(node, {"metadata", "labels", "zone"}) == "a");
  CHECK(node_patch(node, "d", info)->is_null());
  CHECK(json::dump(json::apply_merge_patch(node, *node_patch(node, "d", {}))) ==
        R"({"metadata":{"annotations":{},"labels":{"zone":"a"}}})");
  info["accessible_topology"]["segments"]["zone"] = "b";
  CHECK_FALSE(node_patch(node, "d", info));
}

}  // namespace
}  // namespace skerry::agent::csi
