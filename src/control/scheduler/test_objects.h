// Nodes and pods for the scheduler's tests, written as YAML flow text.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "control/scheduler/algorithm.h"
#include "lib/json/yaml.h"

namespace skerry::scheduler::test {

// Keys given are merged over defaults: 4 cpus, 8 GiB, 110 pods, and the label kubernetes.io/hostname.
inline std::shared_ptr<const NodeView> make_node(const std::string& name, const std::string& more = "{}") {
  Json node =
      *json::parse_yaml("{metadata: {name: \"" + name + "\", labels: {kubernetes.io/hostname: \"" + name + "\"" +
                        "}}, spec: {}, status: {allocatable: {cpu: \"4\", memory: 8Gi, pods: \"110\"}}}");
  node.merge_patch(*json::parse_yaml(more));
  return parse_node(*api::Object::from_json(node));
}

// `spec` is merged over one container without requests.
inline Json pod_json(const std::string& name, const std::string& spec = "{}", const std::string& metadata = "{}") {
  Json pod = *json::parse_yaml("{metadata: {name: \"" + name + "\", namespace: default, uid: u-" + name +
                               "}, spec: {containers: [{name: c, image: app}]}}");
  pod["spec"].merge_patch(*json::parse_yaml(spec));
  pod["metadata"].merge_patch(*json::parse_yaml(metadata));
  return pod;
}
inline PodPtr make_pod(const std::string& name, const std::string& spec = "{}", const std::string& metadata = "{}") {
  return parse_pod(*api::Object::from_json(pod_json(name, spec, metadata)));
}
// A spec. `more` begins with a comma.
inline std::string asking(int cpus, int priority = 0, const std::string& more = "") {
  return "{priority: " + std::to_string(priority) +
         ", containers: [{name: c, resources: {requests: {cpu: " + std::to_string(cpus) + "}}}]" + more + "}";
}

// Nodes are numbered in the order given.
class World {
 public:
  void node(const std::string& name, const std::string& more = "{}") { books.set_node(name, make_node(name, more)); }
  void place(size_t node, const PodPtr& pod) { books.place(pod, info(node).node->name); }
  const NodeInfo& info(size_t node) const { return *snapshot().nodes[node]; }
  const Snapshot& snapshot() const { return books.snapshot(); }
  Decision decide(const PodPtr& pod, uint64_t seed = 1) const {
    SeededRandom random(seed);
    Sieve sieve({*pod, books, profile});
    return Algorithm(random).decide(sieve);
  }
  // "node" or "-: message".
  std::string where(const std::shared_ptr<const PodView>& pod, uint64_t seed = 1) const {
    Decision d = decide(pod, seed);
    return d.node.empty() ? "-: " + d.message : d.node;
  }

  Books books;
  Profile profile;
};

}  // namespace skerry::scheduler::test
