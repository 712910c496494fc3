// View: what a node's mirror has of policies and parties. Each object is parsed once.
#pragma once

#include <map>
#include <string>

#include "kube/api/network_policy.h"
#include "kube/client/node_sources.h"
#include "net/policy/plan.h"

namespace skerry::policy {

class View {
 public:
  // Adds its collections to the mirror. `changed` must only note that.
  View(client::NodeSources& sources, std::string node, std::vector<IpRange> pod_ranges,
       const std::vector<IpAddress>& dns, const std::function<void()>& changed);

  // Any thread.
  bool has_policies() const;
  bool has_charter(const char* name) const;
  bool is_fresh() const;  // the server has listed all of its collections
  api::PoliciesInView policies_for(const std::string& ns) const;
  std::vector<IpRange> own_ranges() const;
  std::vector<IpAddress> own_addresses() const;

  // For one thread at a time. The node knows its own `pods` better than the server does.
  std::vector<PodPlan> plan(const std::vector<const Party*>& pods);
  void forget();

 private:
  client::NodeSources& sources_;
  const std::string node_;
  const std::vector<IpRange> pod_ranges_;
  const Party dns_;
  std::map<api::ObjectPtr, Policy> policies_;
  std::map<api::ObjectPtr, Party> parties_;
};

}  // namespace skerry::policy
