#include "ops/migrate/site_copy.h"

#include "kube/api/pod.h"
#include "kube/kubeconfig/client_config.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "ops/backup/namespaces/cluster.h"
#include "ops/migrate/assess_cluster.h"
#include "ops/migrate/expectation.h"
#include "ops/migrate/fence.h"
#include "ops/migrate/host_switch.h"
#include "ops/migrate/packaged.h"
#include "ops/migrate/progress.h"
#include "ops/migrate/read_cluster.h"
#include "ops/migrate/replicated_data.h"
#include "ops/migrate/stored_cluster.h"

namespace skerry::migrate {
namespace {

constexpr seconds kLeastAbsence{60};

bool is_disabled(const Record& record, const char* component) {
  return std::ranges::count(json::strings(json::find(record.settings, "disable")), component) > 0;
}

}  // namespace

Result<kubeconfig::RestConfig> load_kubeconfig(const std::string& path) {
  kubeconfig::ClientConfig file({.kubeconfig = path}, kubeconfig::Environment::of_process());
  kubeconfig::RestConfig config = TRY(file.rest_config());
  config.proxy.clear();
  config.user_agent = "skerry-migrate";
  return config;
}

std::vector<SiteNode> site_nodes(const ClusterFacts& cluster) {
  std::vector<SiteNode> nodes;
  for (const api::ObjectPtr& object : cluster.objects(api::kNodes)) {
    const Json node = object->json();
    SiteNode& entry = nodes.emplace_back();
    entry.name = object->meta().name;
    entry.is_ready = api::condition_is_true(node, "Ready");
    // A user may set the labels of roles, but only k3s writes the arguments.
    const Json arguments =
        json::parse_json(json::str(node, {"metadata", "annotations", "k3s.io/node-args"})).value_or(Json());
    const auto is_command = [](const Json& argument) { return argument == "server" || argument == "agent"; };
    const auto command = std::find_if(arguments.begin(), arguments.end(), is_command);
    entry.is_server = command != arguments.end() && *command == "server";
    const auto changed = parse_rfc3339(json::str(api::find_condition(node, "Ready"), "lastTransitionTime"));
    entry.is_absent = !entry.is_ready && SystemClock().now() - changed.value_or(WallTime()) > kLeastAbsence;
    entry.has_migrated = json::find(node, {"metadata", "annotations"}).contains(kMigrationAnnotation);
    entry.has_joined = has_joined(node);
    for (const Json& address : json::list_of(json::find(node, "status"), "addresses"))
      if (json::str(address, "type") == "InternalIP" && entry.address.empty())
        entry.address = json::str(address, "address");
  }
  return nodes;
}

Result<Json> read_host_status(const Record& record, const std::string& node) {
  return connect_to(TRY(load_kubeconfig(record.k3s_kubeconfig)))
      ->ask("GET", "/api/v1/nodes/" + url_encode(node) + "/proxy/logs/" + kStatusFileName);
}

Result<SitePlan> plan_site(const Record& record) {
  const ClusterFacts cluster = read_resources(TRY(load_kubeconfig(record.k3s_kubeconfig)), {api::kNodes});
  if (!cluster.is_complete(api::kNodes)) return Error(Reason::kServiceUnavailable, "k3s's API does not answer");
  SitePlan plan;
  plan.conversion.manages_local_path = !is_disabled(record, "local-storage");
  for (const SiteNode& node : site_nodes(cluster)) {
    if (node.name == record.node) {
      plan.conversion.nodes[node.name] = record.storage;
      plan.own_address = node.address;
    } else if (node.is_absent && !node.is_server) {
      plan.absent_nodes.push_back(node.name);
    } else if (const Json status = read_host_status(record, node.name).value_or(Json());
               json::str(status, "phase") != phase_name(Phase::kWaiting)) {
      plan.unprepared.push_back(node.name);
    } else {
      plan.conversion.nodes[node.name] = {json::str(status, "storageFrom"), json::str(status, "storageTo")};
      if (node.is_server) plan.other_servers.push_back(node.address);
    }
  }
  return plan;
}

Status copy_cluster(Record& record, const SitePlan& plan) {
  const kubeconfig::RestConfig config = TRY(load_kubeconfig(record.k3s_kubeconfig));
  const ClusterFacts cluster =
      read_cluster(config, {.at_one_revision = true, .detour = detour_through_fence(config.server)});
  if (const Findings refusals = refusals_among(assess_cluster(cluster), record.is_forced); !refusals.empty())
    return Error(Reason::kInvalid, refusals[0].subject + ": " + refusals[0].message);
  if (keeps_traefik(cluster) && !is_disabled(record, "ingress"))
    return Error(Reason::kConflict, "the cluster has begun to need Traefik since the command started");
  const StoredObjects objects = TRY(convert_objects(cluster, plan.conversion));
  TRY(import_objects(record, objects, cluster.revision));
  record.replicated_data = find_replicated_data(cluster);
  log_progress("Copied " + std::to_string(objects.size()) + " objects");
  return os::write_file_atomic(record_path(kExpectedHealthFile),
                               json::dump(expect_health(cluster, plan.conversion, objects)), 0600);
}

}  // namespace skerry::migrate
