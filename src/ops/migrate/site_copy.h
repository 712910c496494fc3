// What a server asks k3s's API during a migration. It sends only GET requests.
#pragma once

#include <string>
#include <vector>

#include "kube/kubeconfig/rest_config.h"
#include "lib/base/result.h"
#include "ops/migrate/cluster_facts.h"
#include "ops/migrate/convert.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

// The kubeconfig in that file, without a proxy from the environment.
Result<kubeconfig::RestConfig> load_kubeconfig(const std::string& path);

struct SiteNode {
  std::string name, address;
  bool is_server = false, is_ready = false;
  bool is_absent = false;  // It has not been Ready for a minute.
  // Under Skerry: whether the Node was copied from k3s, and whether Skerry's agent has reported.
  bool has_migrated = false, has_joined = false;
};
// Sorted by name. The first server in this order leads the migration.
std::vector<SiteNode> site_nodes(const ClusterFacts& cluster);

// What another host has published with publish_status().
Result<Json> read_host_status(const Record& record, const std::string& node);

struct SitePlan {
  Conversion conversion{};
  std::string own_address{};
  std::vector<std::string> other_servers{};  // their addresses
  std::vector<std::string> absent_nodes{};   // agents that are not Ready
  std::vector<std::string> unprepared{};     // nodes that must take part, but do not wait for the first server yet
};
Result<SitePlan> plan_site(const Record& record);

// The API ports of all servers must be closed. It copies all objects at one revision into Skerry's datastore, and
// stores the result of expect_health() in the record's directory. It sets `record.replicated_data`.
inline constexpr char kExpectedHealthFile[] = "expected.json";
Status copy_cluster(Record& record, const SitePlan& plan);

}  // namespace skerry::migrate
