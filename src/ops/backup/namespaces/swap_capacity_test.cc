#include "ops/backup/namespaces/swap_capacity.h"

#include <doctest/doctest.h>

namespace skerry::backup {
namespace {

Json capacity_list(const std::string& items) { return json::parse_json("[" + items + "]").value(); }

SwapCapacity sample_capacity() {
  const Json claims = capacity_list(R"({"metadata":{"name":"db"},
      "spec":{"storageClassName":"fast","resources":{"requests":{"storage":"1Gi"}}}})");
  return {.swapped = claims, .claims = claims, .saved = capacity_list(R"({"claim":"db","node":"a","bytes":9000000})")};
}

TEST_CASE("swap capacity: a quota must cover both volumes") {
  const auto fits = [](const std::string& hard) {
    SwapCapacity capacity = sample_capacity();
    capacity.quotas = capacity_list(R"({"spec":{"hard":{)" + hard + "}}}");
    return capacity.shortage().empty();
  };
  CHECK(fits(R"("requests.storage":"2Gi")"));
  CHECK(fits(R"("slow.storageclass.storage.k8s.io/requests.storage":"0")"));
  CHECK_FALSE(fits(R"("fast.storageclass.storage.k8s.io/requests.storage":"2047Mi")"));
  CHECK_FALSE(fits(R"("persistentvolumeclaims":"1")"));
}

TEST_CASE("swap capacity: a node needs space for the data, not for the claim's size") {
  SwapCapacity capacity = sample_capacity();
  capacity.nodes = capacity_list(R"({"metadata":{"name":"a","annotations":{"skerry.io/storage-free":"20971520"}}})");
  CHECK(capacity.shortage().empty());
  capacity.saved[0]["bytes"] = 30'000'000;
  CHECK(capacity.shortage().starts_with("node a has only 20Mi free"));
}

TEST_CASE("swap capacity: each node with a copy keeps its eviction reserve, also at a retry") {
  SwapCapacity capacity = sample_capacity();
  capacity.swapped[0]["spec"]["volumeName"] = "old";
  capacity.nodes = capacity_list(R"({"status":{"capacity":{"ephemeral-storage":"32G"}},
      "metadata":{"name":"b","annotations":{"skerry.io/storage-free":"6000000000"}}})");
  capacity.saved[0]["bytes"] = 4'500'000'000;
  CHECK(capacity.shortage().empty());
  capacity.nodes[0]["metadata"]["annotations"]["copy.skerry.io/old"] = "true";
  CHECK(capacity.shortage().starts_with("node b"));
  capacity.swapped[0]["metadata"]["annotations"]["skerry.io/restoring"] = "1/old";
  CHECK(capacity.shortage().starts_with("node b"));
  capacity.saved[0]["bytes"] = 2'000'000'000;
  CHECK(capacity.shortage().empty());
}

}  // namespace
}  // namespace skerry::backup
