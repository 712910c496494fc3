#include "ops/disk_import/objects.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"

namespace skerry::disk_import {
namespace {

TEST_CASE("import objects: every claim has a pod name of its own that is also a host name") {
  const std::string long_name(253, 'a');
  CHECK(import_pod_name("till") == "import-till");
  CHECK(import_pod_name("a.b") != import_pod_name("a-b"));
  CHECK(import_pod_name(long_name) != import_pod_name(long_name.substr(1)));
  for (const std::string& claim : {std::string("a.b"), long_name}) CHECK(is_dns_label(import_pod_name(claim)));
}

TEST_CASE("import objects: an existing claim must agree with the flags and have a file system") {
  const ImportRequest request{.claim = "till", .size = 1 << 30, .storage_class = "fast"};
  const Json claim = new_claim(request, request.size);
  CHECK(json::str(claim, {"spec", "resources", "requests", "storage"}) == "1Gi");
  CHECK(check_existing_claim(claim, request));
  CHECK(check_existing_claim(claim, {}));
  CHECK_FALSE(check_existing_claim(claim, {.size = request.size + 1}));
  CHECK_FALSE(check_existing_claim(claim, {.storage_class = "slow"}));
  Json block = claim, deleted = claim;
  block["spec"]["volumeMode"] = "Block";
  deleted["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
  CHECK_FALSE(check_existing_claim(block, {}));
  CHECK_FALSE(check_existing_claim(deleted, {}));
}

}  // namespace
}  // namespace skerry::disk_import
