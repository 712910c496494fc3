// Evictor: keeps the node from running out of memory, disk, inodes and process ids, and pods within their limits of
// ephemeral storage. Needs no server.
//
// A look reads four small files and walks no directory, unless a pod has such a limit or the disk is short. A node
// without pods has no timer for it.
// Threads: any may call. Looks and walks run on `work`, the collection of images, which asks registries, on `pulls`;
// both are stopped before this is destroyed.
#pragma once

#include <atomic>

#include "node/agent/node.h"
#include "node/pods/pod_manager.h"
#include "node/pods/resources/eviction_plan.h"

namespace skerry::agent {

class Evictor {
 public:
  struct Parts {  // all outlive it
    const AgentOptions& options;
    runtime::Runtime& runtime;
    PodManager& pods;
    Node& node;
    Executor &work, &pulls;
    std::function<void(const NodeEvent&)> tell;
  };
  explicit Evictor(Parts parts);

  // There are pods: looks follow each other for as long as that is so.
  void watch();
  // Looks now, unless a look is to come anyway.
  void look_if_idle();
  // Removes unused images while more than this part of the disk is used. Returns at once.
  void collect_images(int down_to_percent);

 private:
  using Sandboxes = std::map<std::string, runtime::SandboxInfo>;  // the newest, by pod uid
  void look();
  Supplies measure() const;
  Sandboxes sandboxes() const;
  bool images_go_first(MonoTime now, bool collected);
  bool relieve(const Shortage& shortage, const std::vector<PodManager::Summary>& pods);
  int64_t use_of(const runtime::SandboxInfo& pod, Scarce what, std::map<std::string, int64_t>& by_container,
                 int64_t& fresh) const;
  void enforce_storage_limits();
  void evict(const Json& pod, StopRequest request);

  const Parts parts_;
  std::atomic<bool> looking_{false};  // a look runs or is to come
  std::atomic<bool> walking_{false}, collecting_{false}, disk_near_{false};
  std::atomic<MonoTime> evicted_at_{MonoTime{}};
  std::atomic<bool> holds_pods_{false};  // that were stopped for now

  // Owned by the look:
  ThresholdWatch watch_;
  NodePressure pressure_;
  std::optional<MonoTime> collected_at_;
  MonoTime next_walk_{}, next_disk_search_{};
  bool last_was_hard_ = false;
};

}  // namespace skerry::agent
