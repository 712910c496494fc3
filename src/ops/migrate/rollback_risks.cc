#include "ops/migrate/rollback_risks.h"

#include <algorithm>

#include "ops/migrate/read_cluster.h"
#include "ops/migrate/site_copy.h"

namespace skerry::migrate {

RollbackSurvey survey_rollback(const Record& record) {
  const std::string consequence = ", so pods could run twice and write to a shared volume";
  RollbackSurvey survey;
  if (record.has_served && !record.replicated_data.empty())
    survey.risks.push_back("the operator of " + record.replicated_data +
                           " would get its state from before the migration, and could choose an outdated copy of the "
                           "data if another has taken over since");
  const auto config = load_kubeconfig(record.kubeconfig());
  const ClusterFacts cluster = config ? read_resources(*config, {api::kNodes}) : ClusterFacts{.error = "none"};
  if (!cluster.is_complete(api::kNodes)) {
    survey.other_nodes = record.other_nodes;
    if (record.has_served || !record.other_nodes.empty())
      survey.outages.push_back("Skerry's API does not answer, and other nodes may be running" + consequence);
    return survey;
  }
  for (const SiteNode& node : site_nodes(cluster)) {
    if (node.name == record.node && record.settings.contains("cluster-init") && !node.address.empty() &&
        !record.address.empty() && node.address != record.address)
      survey.risks.push_back("this server no longer has the address " + record.address +
                             ", without which k3s's etcd does not start");
    const bool took_part = std::ranges::count(record.other_nodes, node.name) > 0;
    if (node.name == record.node || (!node.has_joined && !took_part)) continue;
    if (node.has_migrated || took_part) survey.other_nodes.push_back(node.name);
    else survey.risks.push_back("node " + node.name + " has never run k3s" + consequence);
    if (node.has_joined && !node.is_ready)
      survey.outages.push_back("node " + node.name + " is not Ready" + consequence);
  }
  return survey;
}

}  // namespace skerry::migrate
