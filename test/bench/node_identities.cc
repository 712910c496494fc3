#include "../bench/node_identities.h"

#include <doctest/doctest.h>

#include <atomic>
#include <map>
#include <thread>

#include "kube/api/node_outline.h"

namespace skerry::bench {
namespace {

constexpr int kSetupThreads = 4;
const std::string kStandingWatch =
    "&watch=1&allowWatchBookmarks=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&timeoutSeconds=300000";

// As the server's own node says it, which is a real one.
Json node_like(Json node, int i) {
  const std::string name = node_name(i);
  Json labels = node["metadata"]["labels"];
  labels.erase("node-role.kubernetes.io/control-plane");
  labels.erase("node-role.kubernetes.io/master");
  labels["kubernetes.io/hostname"] = name;
  node["metadata"] = {{"name", name}, {"labels", labels}, {"annotations", {{"skerry.io/autonomy", "keep"}}}};
  node.erase("spec");
  node["status"]["addresses"] = {{{"type", "InternalIP"}, {"address", node_address(i)}}};
  return node;
}

std::string lease_of(const Json& node) {
  const std::string name = json::str(node, {"metadata", "name"});
  return R"({"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":")" + name +
         R"(","ownerReferences":[{"apiVersion":"v1","kind":"Node","name":")" + name + R"(","uid":")" +
         json::str(node, {"metadata", "uid"}) + R"("}]},"spec":{"holderIdentity":")" + name +
         R"(","leaseDurationSeconds":40,"renewTime":"2026-01-01T00:00:00.000000Z"}})";
}

}  // namespace

std::string node_name(int i) { return "box-" + std::to_string(i); }
std::string node_address(int i) { return "10.200." + std::to_string(i / 250) + "." + std::to_string(1 + i % 250); }

void for_all(test::Cluster& c, int count, const std::function<int(Connection&, int)>& f, const std::string& token) {
  Target target = token.empty() ? Target::from_kubeconfig(c.server.kubeconfig()) : Target::anonymous();
  std::atomic<int> next{0}, failed{0};
  std::vector<std::thread> threads;
  for (int t = 0; t < kSetupThreads; ++t)
    threads.emplace_back([&] {
      try {
        enter_netns(c.server.netns());
        Connection connection(target, token);
        for (int i; (i = next++) < count;)
          if (const int code = f(connection, i); code >= 300 && failed++ == 0) MESSAGE("status " << code);
      } catch (const std::exception& e) {
        if (failed++ == 0) MESSAGE(std::string(e.what()));
      }
    });
  for (auto& t : threads) t.join();
  REQUIRE(failed == 0);
}

std::vector<Json> all_nodes(test::Cluster& c) {
  std::string text;
  for_all(c, 1, [&](Connection& x, int) { return x.request("GET", "/api/v1/nodes", "", "", &text); });
  return json::parse_json(text)->at("items");
}

std::vector<Box> register_nodes(test::Cluster& c, int count, const Json& model) {
  std::vector<Box> boxes(static_cast<size_t>(count));
  const auto join = [&](Connection& x, int i) {
    std::string text;
    const int code = x.request("POST", "/v1-skerry/join", "application/json",
                               json::dump({{"nodeName", node_name(i)}, {"nodePassword", std::string(32, 'a')}}), &text);
    const Json answer = json::parse_json(text).value_or(Json());
    boxes[static_cast<size_t>(i)].target =
        Target::with_certificate(json::str(answer, "clientCertificate"), json::str(answer, "clientKey"));
    return code;
  };
  for_all(c, count, join, c.token());
  for_all(c, count, [&](Connection& x, int i) {
    std::string text;
    const int code = x.request("POST", "/api/v1/nodes", "application/json", json::dump(node_like(model, i)), &text);
    if (code >= 300) return code;
    return x.request("POST", "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases", "application/json",
                     lease_of(*json::parse_json(text)));
  });
  return boxes;
}

void remember_outlines(test::Cluster& c, std::vector<Box>& boxes) {
  api::OutlineDigests all(api::OutlineDigests::kMostParts);
  std::map<std::string, uint64_t> hashes;
  for (Json& node : all_nodes(c)) {
    node.update({{"apiVersion", "v1"}, {"kind", "Node"}});  // A watch has them, and a list does not.
    node["metadata"].erase("managedFields");
    const auto outline = api::Object::from_json(api::node_outline(std::move(node)));
    all.add(outline->meta().name, hashes[outline->meta().name] = api::outline_hash(*outline));
  }
  for (int i = 0; Box & box : boxes) {
    api::OutlineDigests others = all;
    others.add(node_name(i), -hashes[node_name(i)]);
    for (const char letter : others.selector()) box.selector += letter == ' ' ? '+' : letter;
    ++i;
  }
}

std::vector<std::string> watches_of_node(const Box& box, int i) {
  return {"/api/v1/pods?fieldSelector=spec.nodeName%3D" + node_name(i) + kStandingWatch,
          "/api/v1/nodes?labelSelector=" + box.selector + kStandingWatch,
          "/api/v1/services?gzipEvents=true" + kStandingWatch,
          "/apis/discovery.k8s.io/v1/endpointslices?gzipEvents=true" + kStandingWatch};
}

std::string watch_of_root_ca(const std::string& ns) {
  return "/api/v1/namespaces/" + ns + "/configmaps?fieldSelector=metadata.name%3Dkube-root-ca.crt" + kStandingWatch;
}

}  // namespace skerry::bench
