#include "control/controllers/storage/local_path_plan.h"

#include <doctest/doctest.h>

#include "kube/api/local_path.h"

using namespace skerry;
using namespace skerry::controllers;

namespace {

const Json kNodeWithRoot = Json::parse(R"({"metadata":{"name":"n","annotations":{"skerry.io/local-path":"/s/"}}})");
const Json kLocalClaim = Json::parse(R"({"metadata":{"namespace":"a","name":"b","uid":"1"}})");

Json local_with(Json object, const char* patch) {
  object.merge_patch(Json::parse(patch));
  return object;
}

}  // namespace

TEST_CASE("local-path: a volume is its node's only under its own name and path") {
  const Json volume = *local_path_volume(kLocalClaim, local_path_class(), kNodeWithRoot);
  CHECK(volume["spec"]["local"]["path"] == "/s/pvc-1_a_b");
  CHECK(api::local_path::node_of(volume) == "n");
  for (const char* change : {R"({"metadata":{"name":"pvc-2"}})", R"({"spec":{"local":{"path":"/home"}}})",
                             R"({"spec":{"local":{"path":"/s/pvc-1_a_b/.."}}})"})
    CHECK(api::local_path::node_of(local_with(volume, change)) == "");
}

TEST_CASE("local-path: who asks for more than an empty file system gets none") {
  for (const char* more : {R"({"spec":{"volumeMode":"Block"}})", R"({"spec":{"dataSource":{"name":"x"}}})"})
    CHECK(!local_path_volume(local_with(kLocalClaim, more), local_path_class(), kNodeWithRoot));
  CHECK(!local_path_volume(kLocalClaim, local_path_class(), Json()));
}

TEST_CASE("local-path: a volume goes when its node has deleted it, or when nothing is to be deleted") {
  const struct {
    const char *phase, *policy;
    bool deleting;
    const char* node_says;  // null: there is no node
    std::string planned;
  } cases[] = {{"Released", "Delete", false, "", "ask"},        {"Released", "Delete", true, "due", ""},
               {"Released", "Delete", false, "done", "finish"}, {"Released", "Retain", false, "due", "withdraw"},
               {"Released", "Retain", true, "", "finish"},      {"Bound", "Delete", true, "done", "withdraw"},
               {"Available", "Delete", false, "", ""},          {"Released", "Delete", false, nullptr, "strand"},
               {"Released", "Delete", true, nullptr, "finish"}};
  for (const auto& c : cases) {
    Json volume = *local_path_volume(kLocalClaim, local_path_class(), kNodeWithRoot);
    volume["status"]["phase"] = c.phase;
    volume["spec"]["persistentVolumeReclaimPolicy"] = c.policy;
    if (c.deleting) volume["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    Json node = c.node_says ? kNodeWithRoot : Json();
    if (c.node_says && *c.node_says) node["metadata"]["annotations"]["reclaim.skerry.io/pvc-1"] = c.node_says;
    const ReclaimPlan plan = plan_reclaim(node, std::vector<Json>(1, volume));
    std::string planned = plan.annotations.empty() ? "" : plan.annotations.front().is_null() ? "withdraw" : "ask";
    planned += std::string(plan.finished.empty() ? "" : "finish") + (plan.stranded.empty() ? "" : "strand");
    CHECK_MESSAGE(planned == c.planned, "case ", &c - cases);
  }
}
