// Pods and nodes as the scheduler sees them: parsed when they change, not at every attempt.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/object.h"
#include "kube/api/selector.h"
#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::scheduler {

inline constexpr std::string_view kDefaultScheduler = "default-scheduler";
inline constexpr std::string_view kGangLabel = "pod-group.scheduling.sigs.k8s.io/name",
                                  kGangSizeLabel = "pod-group.scheduling.sigs.k8s.io/min-available";

inline constexpr std::string_view kRequiredTerms = "requiredDuringSchedulingIgnoredDuringExecution",
                                  kPreferredTerms = "preferredDuringSchedulingIgnoredDuringExecution";
inline constexpr std::string_view kPreemptedReason = "PreemptionByScheduler";

// One that is missing or malformed selects nothing.
api::LabelSelector selector_or_nothing(const Json& selector);

// Millicores, bytes, pieces. None is negative.
struct Amounts {
  int64_t cpu = 0, memory = 0;
  std::map<std::string, int64_t> others{};

  int64_t other(const std::string& resource) const;
  bool operator==(const Amounts&) const = default;
};

struct HostPort {
  std::string ip, protocol;
  int port = 0;
  // 0.0.0.0 clashes with every address of the same port and protocol.
  bool clashes(const HostPort& other) const;
  bool operator==(const HostPort&) const = default;
};

// Pods that one wants to be near to, or far from.
struct AffinityTerm {
  api::LabelSelector selector, namespace_selector;
  std::set<std::string> namespaces;
  std::string topology_key;
  int64_t weight = 0;  // of a preferred one; negative: far from
};

struct Company {
  std::vector<AffinityTerm> wanted, refused, preferred;
  std::string text;  // equal where all these are; empty: there are none
};

// What the replicas of a workload have in common, and share in memory.
struct PodShape {
  std::string ns;
  api::Labels labels;
  std::string controller;  // its uid
  Amounts requests;        // with init containers, overhead and a resize under way counted as Kubernetes does
  int64_t scoring_cpu = 0, scoring_memory = 0;  // with the defaults for containers that ask nothing: 100m, 200 MB
  std::vector<HostPort> ports;
  std::shared_ptr<const Company> company;  // never null
  int64_t priority = 0;
  std::string gang;  // "namespace/name"

  bool operator==(const PodShape& other) const;
};

struct PodView {
  std::string key, uid, node;
  std::shared_ptr<const PodShape> shape;  // never null
  WallTime started = WallTime::max();
  bool deleting = false, preempted = false, ended = false, succeeded = false;

  std::string name() const { return api::split_key(key).second; }

  // Only of a pod without a node.
  struct Wishes {
    std::string scheduler, nominated;
    bool gated = false, preempts = true;
    bool needs_kvm = false;  // It is a virtual machine that does not allow emulation.
    api::LabelSelector node_selector;
    Json node_affinity, tolerations, spread;
    api::LabelSelector services;  // what all Services that select it ask for; only of a pod without a controller
    std::vector<size_t> images;   // hashes of their names
    int64_t gang_size = 0;        // 0: not given, or no number

    bool chooses_nodes() const { return !node_selector.empty() || !node_affinity.is_null(); }
  };
  std::shared_ptr<const Wishes> wishes{};
};
using PodPtr = std::shared_ptr<const PodView>;
// `services`: those of its namespace.
std::shared_ptr<PodView> parse_pod(const api::Object& object, const std::vector<api::ObjectPtr>& services = {});
// What parse_pod() would return for `after`, where the pod has only been bound or has reported its status since
// `before`, whose view is `old`. It parses nothing. Null for any other change.
std::shared_ptr<PodView> advance_pod(const PodView& old, const api::Object& before, const api::Object& after);

// The shapes of the pods that were parsed last. Replicas are created together, and listed together.
class RecentShapes {
 public:
  void share(PodView& pod);

 private:
  std::array<std::shared_ptr<const PodShape>, 64> by_controller_;
};

struct NodeView {
  bool unschedulable = false, tainted = false;
  bool discourages = false;  // It has a taint with the effect PreferNoSchedule.
  std::string taints_text;   // `taints`, encoded
  int64_t most_pods = 0;
  Amounts allocatable;
  std::vector<std::pair<size_t, int64_t>> images;  // hash of a name, and bytes; sorted
  std::string name;
  api::Labels labels;
  Json identity;  // {metadata: {name, labels}}: what node selector terms look at
  Json taints;
};
std::shared_ptr<const NodeView> parse_node(const api::Object& object);

// A node with what is placed on it.
struct NodeInfo {
  static constexpr size_t kUnlisted = SIZE_MAX;

  std::shared_ptr<const NodeView> node;  // null while only pods speak of it
  size_t index = kUnlisted;              // in the snapshot
  int64_t scoring_cpu = 0, scoring_memory = 0;
  Amounts requested;
  std::map<std::string_view, PodPtr> pods;  // by their own keys
  std::vector<PodPtr> nominated;            // wait for their victims to leave
  bool overflowed = false;                  // a sum has stopped at the greatest number

  void add(const PodPtr& pod);
  void remove(const std::string& pod_key);
};
using Nodes = std::vector<const NodeInfo*>;

struct Snapshot {
  Nodes nodes;
};

}  // namespace skerry::scheduler
