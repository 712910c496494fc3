#include "control/controllers/storage/node_findings.h"

#include <doctest/doctest.h>

#include "control/controllers/storage/local_path_plan.h"
#include "control/controllers/storage/restored_record.h"
#include "control/controllers/storage/returning_volume.h"
#include "control/controllers/storage/synchronous_volume.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_generation.h"

using namespace skerry;
using namespace skerry::controllers;

TEST_CASE("node findings: a volume that a reinstalled node does not list is missing, but a later one is not") {
  Json node = Json::parse(R"({"status":{"nodeInfo":{"containerRuntimeVersion":"2"}},"metadata":{"annotations":{
      "skerry.io/reports-copies":"2","skerry.io/volumes-present":"aaaaaaaa",
      "skerry.io/volumes-since":"2026-02-01T00:00:00Z"}}})");
  const auto reason = [&](const char* name, const char* created, const char* state = "skerry.io/volume-created") {
    Json volume;
    volume["metadata"] = {{"name", name}, {"creationTimestamp", created}};
    volume["metadata"]["annotations"][state] = "true";
    return missing_volume_reason(Json(), volume, node, false);
  };
  const char* earlier = "2026-01-01T00:00:00Z";
  CHECK(reason("pvc-bbbbbbbb-1", earlier) == "NoPeerCopy");
  CHECK(reason("pvc-aaaaaaaa-1", earlier).empty());
  CHECK(reason("pvc-bbbbbbbb-1", "2026-03-01T00:00:00Z").empty());
  CHECK(reason("pvc-bbbbbbbb-1", earlier, "skerry.io/volume-tracked").empty());
  node["status"]["nodeInfo"]["containerRuntimeVersion"] = "1";
  CHECK(reason("pvc-bbbbbbbb-1", earlier).empty());
}

TEST_CASE("node findings: a node's report chooses no path, no command and no volume of another claim") {
  const Json node = Json::parse(R"({"metadata":{"name":"n","annotations":{"skerry.io/local-path":"/s"}}})");
  Json claim = Json::parse(R"({"metadata":{"namespace":"a","name":"b","uid":"1"}})");
  const auto rebuilt = [&](const char* name) { return rebuilt_volume(name, claim, local_path_class(), node, {}, {}); };
  const Json volume = rebuilt("pvc-2").value_or(Json());
  CHECK(json::str(volume, {"spec", "local", "path"}) == "/s/pvc-2_a_restore-1");
  CHECK(api::volume_data::state_of_volume(volume) == api::volume_data::State::kCreated);
  CHECK(!rebuilt("pvc-2/../other"));
  CHECK(!api::volume_generation::SavedVolume::parse("pvc-2", "1/5/n --all"));
  claim["metadata"]["namespace"] = "other";
  CHECK(!returning_volume(volume, claim));
}

TEST_CASE("node findings: a rebuilt synchronous volume asks each node that has it") {
  const Json node = Json::parse(R"({"metadata":{"name":"a"}})");
  const Json claim = Json::parse(R"({"metadata":{"namespace":"n","name":"c","uid":"1"}})");
  const std::vector<api::volume_generation::SavedVolume> reports{
      {"pvc-2", "1", 5, "a"}, {"pvc-2", "1", 5, "b"}, {"pvc-2", "1", 5, "b"}, {"pvc-3", "1", 4, "c"}};
  const Json volume = rebuilt_volume("pvc-2", claim, synchronous_class(), node, reports, {}).value_or(Json());
  const auto record = api::replication::record_of(volume).value_or(api::replication::Record());
  CHECK(awaited_copies(volume, record) == std::vector<std::string>{"a", "b"});
}
