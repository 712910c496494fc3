// Reads the objects that a cluster stores, with GET requests and in pages. Failures are recorded in the result.
#pragma once

#include <memory>
#include <vector>

#include "kube/kubeconfig/rest_config.h"
#include "ops/backup/namespaces/cluster.h"
#include "ops/migrate/cluster_facts.h"

namespace skerry::migrate {

std::unique_ptr<backup::Cluster> connect_to(const kubeconfig::RestConfig& config);

struct ReadOptions {
  bool at_one_revision = false;  // Otherwise each resource has its own, and most objects lack their managedFields.
  http::FindDetour detour{};
};

// All objects but events, each in the version in which Skerry would store it, if the cluster serves that. Aggregated
// APIs are not asked, because their objects are not in the cluster's datastore.
ClusterFacts read_cluster(const kubeconfig::RestConfig& config, const ReadOptions& options = {});

ClusterFacts read_resources(const kubeconfig::RestConfig& config, const std::vector<api::Gvr>& resources);

// An array, which is empty after an error. A kubelet's credentials suffice.
Json read_pods_of_node(const kubeconfig::RestConfig& config, const std::string& node);

}  // namespace skerry::migrate
