#include "control/admission/claim_reference.h"

#include <doctest/doctest.h>

#include "kube/api/catalog.h"
#include "kube/api/replication_reports.h"
#include "kube/api/storage.h"

namespace skerry::admission {
namespace {

Json synchronous_export(const char* claim_uid, const char* policy) {
  Json volume;
  volume["spec"]["csi"]["driver"] = api::replication::kDriver;
  volume["spec"]["claimRef"] = json::object_of("namespace", "shop", "name", "db", "uid", claim_uid);
  volume["spec"]["persistentVolumeReclaimPolicy"] = policy;
  api::replication::set_record(volume, {.version = 1, .formatted = true, .copies = {{.node = "a"}}});
  return volume;
}

Json admitted_without_claims(Json volume, const Json* existing, const char* user = "admin") {
  const api::Catalog catalog;
  api::Request request;
  request.gvr = api::kPersistentVolumes;
  request.user.name = user;
  const api::Verb verb = existing == nullptr ? api::Verb::kCreate : api::Verb::kUpdate;
  Attempt attempt{request, *catalog.find(request.gvr), verb, &volume, existing, {}};
  Reader reader;
  reader.find = [](const api::Gvr&, const std::string&, const std::string&) { return api::ObjectPtr(); };
  REQUIRE(make_claim_reference(reader)->mutate(attempt, volume));
  return volume;
}

TEST_CASE("claim reference: an exported volume is neither released nor trusted about its copies") {
  const Json exported = synchronous_export("gone", "Delete"), created = admitted_without_claims(exported, nullptr);
  CHECK_FALSE(json::find(created, {"spec", "claimRef"}).contains("uid"));
  CHECK_FALSE(api::replication::restore_of(created).empty());
  CHECK(admitted_without_claims(exported, nullptr, "system:kube-controller-manager") == exported);

  const Json retained = admitted_without_claims(synchronous_export("gone", "Retain"), nullptr);
  CHECK_FALSE(json::find(retained, {"spec", "claimRef"}).contains("uid"));

  const Json swapped_out = synchronous_export("staging", "Retain");
  CHECK(admitted_without_claims(exported, &swapped_out) == swapped_out);
  const Json discarded = synchronous_export("staging", "Delete");
  CHECK(admitted_without_claims(discarded, &swapped_out) == discarded);
}

}  // namespace
}  // namespace skerry::admission
