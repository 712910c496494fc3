#include "kube/api/replication.h"

#include <doctest/doctest.h>

#include <utility>

namespace skerry::api::replication {
namespace {

Record sample_replication_record() {
  return {7,
          3,
          2,
          "a",
          true,
          true,
          {{"a", "id-a", "10.0.0.1:10600", true},
           {"b", "id-b", "[fd00::2]:10600", false, true},
           {"c", "", "", false, false, true, "the disk is full"}}};
}

TEST_CASE("replication record: it is read back from its PersistentVolume unchanged") {
  Json volume = Json::object();
  CHECK(record_of(volume).error().is(Reason::kNotFound));
  set_record(volume, sample_replication_record());
  CHECK(record_of(volume).value() == sample_replication_record());
  volume["metadata"]["annotations"][kRecord] = "{";
  CHECK(record_of(volume).error().is(Reason::kInvalid));
}

TEST_CASE("replication record: unknown fields are ignored") {
  Json value = to_json(sample_replication_record());
  value["later"] = value["copies"][0]["later"] = 1;
  CHECK(from_json(value).value() == sample_replication_record());
}

TEST_CASE("replication record: wrong types and contradictions are refused with their cause") {
  struct Case {
    const char* field;
    Json value;
    const char* cause;
  };
  const Case cases[] = {{"/version", nullptr, "version must be an integer"},
                        {"/version", -1, "version must be an integer"},
                        {"/version", UINT64_MAX, "version must be an integer"},
                        {"/lineage", 1.5, "lineage must be an integer"},
                        {"/term", int64_t{1} << 31, "term must be an integer"},
                        {"/formatted", "true", "formatted must be true or false"},
                        {"/primary", 1, "primary must be a string"},
                        {"/primary", "b", "the primary has no copy that is in sync"},
                        {"/primary", "unlisted", "the primary has no copy that is in sync"},
                        {"/primary", "", "attached but has no primary"},
                        {"/copies", "a", "copies must be a list"},
                        {"/copies", Json::array_t(kMostCopiesInRecord + 1), "copies must be a list of at most 16"},
                        {"/copies/1", 5, "a copy names no node"},
                        {"/copies/1/node", "a", "a node has two copies"},
                        {"/copies/0/id", "", "needs an ID"},
                        {"/copies/0/removing", true, "cannot be removed"}};
  for (const Case& wrong : cases) {
    Json value = to_json(sample_replication_record());
    value[Json::json_pointer(wrong.field)] = wrong.value;
    const auto record = from_json(value);
    CAPTURE(json::dump(value));
    REQUIRE_FALSE(record);
    CHECK(record.error().message.find(wrong.cause) != std::string::npos);
  }
}

TEST_CASE("replication record: revoking the primary begins a term and leaves the copies in sync") {
  Record record = sample_replication_record();
  record.revoke_primary();
  CHECK(record.term == 4);
  CHECK(record.primary.empty());
  CHECK_FALSE(record.attached);
  CHECK_FALSE(record.find("b")->syncing);
  CHECK(record.is_in_sync("a"));
  CHECK(record.count_in_sync() == 1);
}

TEST_CASE("replication record: a volume is synchronous by its driver") {
  Json volume;
  CHECK_FALSE(is_synchronous(volume));
  volume["spec"]["csi"]["driver"] = kDriver;
  CHECK(is_synchronous(volume));
}

}  // namespace
}  // namespace skerry::api::replication
