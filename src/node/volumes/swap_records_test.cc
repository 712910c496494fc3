#include "node/volumes/swap_records.h"

#include <doctest/doctest.h>

#include "kube/api/volume_recovery.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/files.h"
#include "node/volumes/disk_file.h"

namespace skerry::agent {
namespace {

TEST_CASE("swap records: one that is unreadable or damaged does not allow the deletion of its volume") {
  const test_support::TempDir directory;
  AgentOptions options;
  options.data_dir = directory.path();
  const SwapRecords records(options);
  const std::string file = directory / "swapped/pvc-1.record";
  Json volume = {{"metadata", {{"name", "pvc-1"}}}, {"status", {{"phase", "Released"}}}};
  volume["spec"] = {{"persistentVolumeReclaimPolicy", "Delete"},
                    {"claimRef", {{"uid", "staging"}, {"name", api::volume_data::staging_claim_name("owner")}}}};
  REQUIRE(os::make_dirs(directory / "swapped"));
  REQUIRE(os::write_file_atomic(file, "owner/1"));
  CHECK(records.check_deletion(volume).error().is(Reason::kGone));

  for (const std::string& path : {file, directory / "swapped"}) {
    const test_support::Unreadable fault(path);
    CHECK_FALSE(records.check_deletion(volume));
    CHECK_FALSE(records.admit(volume, Json::object()));
  }
  REQUIRE(os::write_file_atomic(file, ""));
  const Status refused = records.check_deletion(volume);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.starts_with(file + " is damaged"));
  REQUIRE(os::remove_file(file));
  CHECK(records.check_deletion(volume));
}

TEST_CASE("disk files: one that cannot be examined counts as present") {
  const test_support::TempDir directory;
  REQUIRE(os::make_dirs(directory / "storage"));
  CHECK_FALSE(has_disk_file(directory / "storage/pvc-1"));
  const test_support::Unreadable fault(directory / "storage");
  CHECK(has_disk_file(directory / "storage/pvc-1"));
}

}  // namespace
}  // namespace skerry::agent
