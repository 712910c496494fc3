#include "net/gateway/front.h"

#include <doctest/doctest.h>

namespace skerry::gateway {
namespace {

// The EndpointSlices of one Gateway, as the server would keep them.
struct StoredSlices {
  std::map<std::string, Json> by_name;

  // Returns how many it has written or deleted.
  size_t update(uint32_t first_node, uint32_t end_node) {
    const Json service = *json::parse_json(R"({"metadata": {"name": "gate"}, "spec": {"ipFamilies": ["IPv4"]}})");
    std::vector<Machine> machines;
    for (uint32_t n = first_node; n < end_node; n++)
      machines.push_back({"n" + std::to_string(10'000 + n), {IpAddress::v4(0x0a000000 + n)}});
    const FrontSlices slices = front_slices(
        service, machines, [&](const std::string& name) { return by_name.contains(name) ? by_name[name] : Json(); });
    size_t writes = 0;
    for (const Json& slice : slices.wanted)
      writes += std::exchange(by_name[json::str(slice, {"metadata", "name"})], slice) != slice;
    for (const std::string& name : slices.unused) writes += by_name.erase(name);
    return writes;
  }

  std::map<std::string, std::string> slice_of_each_node() const {
    std::map<std::string, std::string> slices;
    for (const auto& [name, slice] : by_name) {
      CHECK(json::list_of(slice, "endpoints").size() <= 1000);
      for (const Json& endpoint : json::list_of(slice, "endpoints"))
        REQUIRE(slices.emplace(json::str(endpoint, "nodeName"), name).second);
    }
    return slices;
  }
};

}  // namespace

TEST_CASE("front: each of 5,000 nodes is an endpoint, and a node that joins or leaves changes one slice") {
  StoredSlices stored;
  CHECK(stored.update(1, 5001) == 5);
  const auto before = stored.slice_of_each_node();
  CHECK(before.size() == 5000);
  CHECK(before.begin()->second == "gate.ipv4");
  CHECK(stored.update(1, 5001) == 0);

  CHECK(stored.update(0, 5001) == 1);
  CHECK(stored.slice_of_each_node().at("n10000") == "gate.ipv4.6");
  CHECK(stored.update(1, 5001) == 1);
  CHECK(stored.by_name.size() == 5);
  CHECK(stored.update(2, 5001) == 1);
  CHECK(stored.update(1, 5001) == 1);
  CHECK((stored.slice_of_each_node() == before));

  stored.by_name.erase("gate.ipv4.2");
  stored.update(1, 5001);
  CHECK(stored.slice_of_each_node().size() == 5000);
  stored.update(0, 0);
  CHECK(stored.by_name.size() == 1);
}

}  // namespace skerry::gateway
