#include "node/common/pod_facts.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::agent;

TEST_CASE("pod facts: labels and annotations as a whole are lines whose values are quoted as by Go") {
  const Json pod = {{"metadata", {{"annotations", {{"a", "x\"\\\n\a\v\x01ü"}, {"b", ""}}}}}};
  CHECK(downward_field(pod, "metadata.annotations", {}).value_or("") == "a=\"x\\\"\\\\\\n\\a\\v\\x01ü\"\nb=\"\"");
  CHECK(downward_field(pod, "metadata.annotations['a']", {}).value_or("") == "x\"\\\n\a\v\x01ü");
}

TEST_CASE("pod facts: a container without a limit has its pod's, or else the node's") {
  const Json pod = Json::parse(R"({"spec":{"resources":{"limits":{"memory":"64Mi"},"requests":{"memory":"8Mi"}},
    "containers":[{"name":"own","resources":{"limits":{"memory":"1Mi","cpu":"0"}}},{"name":"none"}]}})");
  PodFacts facts;
  facts.node_cpu_milli = 4000;
  const auto amount = [&](const char* container, const char* resource) {
    return downward_resource(pod, {{"resource", resource}}, container, facts).value_or("");
  };
  CHECK(amount("own", "limits.memory") == "1048576");
  CHECK(amount("none", "limits.memory") == "67108864");
  CHECK(amount("none", "requests.memory") == "0");
  CHECK(amount("own", "limits.cpu") == "4");
}
