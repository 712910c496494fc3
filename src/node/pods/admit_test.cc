#include "node/pods/admit.h"

#include <doctest/doctest.h>

#include "node/sync/references.h"

using namespace skerry;
using namespace skerry::agent;

namespace {

std::string reason(const Json& pod, const std::vector<Json>& others = {}) {
  std::vector<PodShare> shares;
  for (auto& other : others) shares.push_back(share_of(other));
  std::vector<const PodShare*> pointers;
  for (auto& share : shares) pointers.push_back(&share);
  const auto failure = refuse(pod, share_of(pod), Json(), NodeRoom{}, pointers);
  return failure ? failure->reason : "";
}

Json naming(size_t config_maps) {
  Json from = Json::array();
  for (size_t i = 0; i < config_maps; ++i)
    from.push_back({{"configMapRef", {{"name", "m" + std::to_string(i)}, {"optional", true}}}});
  return {{"spec", {{"containers", Json::array({{{"name", "c"}, {"envFrom", std::move(from)}}})}}}};
}

Json on_port(int port, const char* protocol, const char* ip) {
  Json ports = Json::array({{{"hostPort", port}, {"protocol", protocol}, {"hostIP", ip}}, {{"containerPort", 1}}});
  return {{"spec", {{"containers", Json::array({{{"name", "c"}, {"ports", std::move(ports)}}})}}}};
}

}  // namespace

TEST_CASE("admit: no pod takes more of a node than its place among others, whatever it names") {
  CHECK(reason(naming(kMostReferencesOfPod)) == "");
  CHECK(reason(naming(kMostReferencesOfPod + 1)) == "TooManyReferences");
  Json pod = {{"spec", {{"containers", Json::array()}, {"initContainers", Json::array()}}}};
  for (size_t i = 0; i < kMostContainersOfPod; ++i)
    pod["spec"][i % 2 ? "containers" : "initContainers"].push_back({{"name", "c" + std::to_string(i)}});
  CHECK(reason(pod) == "");
  pod["spec"]["containers"].push_back({{"name", "one-more"}});
  CHECK(reason(pod) == "TooManyContainers");
  Json token = {{"serviceAccountToken", {{"path", "t"}}}};
  Json sources = Json::array();
  for (size_t i = 0; i <= kMostTokensOfPod; ++i) sources.push_back(token);
  CHECK(reason({{"spec", {{"volumes", Json::array({{{"projected", {{"sources", sources}}}}})}}}}) == "TooManyTokens");
  CHECK(reason({{"spec", {{"volumes", Json(std::vector<Json>(kMostVolumesOfPod + 1, Json::object()))}}}}) ==
        "TooManyVolumes");
}

TEST_CASE("admit: a port of the host is one pod's, on each address") {
  const Json all = on_port(80, "TCP", ""), one = on_port(80, "TCP", "10.0.0.1"), two = on_port(80, "TCP", "10.0.0.2");
  CHECK(reason(all, {one}) == "NodePorts");
  CHECK(reason(one, {all}) == "NodePorts");
  CHECK(reason(one, {one}) == "NodePorts");
  CHECK(reason(one, {two}) == "");
  CHECK(reason(all, {on_port(80, "UDP", ""), on_port(81, "TCP", "")}) == "");
}
