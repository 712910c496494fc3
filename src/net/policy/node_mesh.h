// NodeMesh: the enforcer's part in the mesh. It keeps the state for the proxy, and knows how much of it the proxy has.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kube/client/node_sources.h"
#include "lib/base/guarded.h"
#include "net/policy/mesh_feed.h"
#include "net/policy/mesh_rules.h"
#include "net/policy/view.h"

namespace skerry::policy {

class NodeMesh final : public MeshFeed {
 public:
  // Construct it before the mirror starts. `replan` asks for another call of update(), and must only note that.
  NodeMesh(client::NodeSources& sources, const View& view, std::vector<IpRange> service_ranges,
           std::vector<IpAddress> dns, std::function<void()> replan);

  Snapshot mesh() const override;
  void on_mesh_change(std::function<void()> handler) override { on_change_ = std::move(handler); }
  void note_mesh_applied(const Snapshot& snapshot) override;
  void set_mesh_fault(std::string fault) override { progress_.lock()->fault = std::move(fault); }

  // The rest is for one thread at a time.

  // For the view's last plan. Null: there is no mesh. After a restart, the kernel's rules and the proxy are still
  // there, so `is_resumed` keeps all namespaces redirected.
  const MeshWiring* update(const std::vector<PodPlan>& plan, uint64_t version, bool is_resumed);
  void clear();
  // Whether a pod that was added with this version may start. Until the proxy knows it, it would apply the filters of
  // the pod that had the address before.
  Status check_ready_for(const Party& pod, bool is_isolated, uint64_t version) const;

 private:
  struct Progress {
    Snapshot offered;
    uint64_t applied_version = 0;
    std::set<std::string> applied_namespaces;
    std::string fault;
  };
  void offer(Snapshot snapshot);

  client::NodeSources& sources_;
  const View& view_;
  const std::vector<IpRange> service_ranges_;
  const std::vector<IpAddress> dns_;
  const std::function<void()> replan_;
  std::function<void()> on_change_;
  std::atomic<bool> services_changed_{true};
  Guarded<Progress> progress_;
  MeshWiring wiring_;
};

}  // namespace skerry::policy
