#include <doctest/doctest.h>

#include "kube/api/pod.h"
#include "node/agent/node.h"

namespace skerry::agent {

TEST_CASE("node status: a pod network fault has its own condition, and HostDegraded keeps its reason") {
  NodeHealth health;
  health.network_ready = true;
  Json node;
  const auto update = [&] { node["status"] = node_status({}, {}, health, {}, json::find(node, "status"), {}); };
  update();
  CHECK(api::find_condition(node, "PodNetworkFault").is_null());

  health.network_trouble = "no tunnel";
  health.host_lacks.emplace().emplace_back("pod network: no tunnel");
  update();
  CHECK(api::condition_is_true(node, "PodNetworkFault"));
  CHECK(json::str(api::find_condition(node, "HostDegraded"), "reason") == "HostLacksFeatures");

  health.network_trouble.clear();
  update();
  CHECK_FALSE(api::condition_is_true(node, "PodNetworkFault"));
}

}  // namespace skerry::agent
