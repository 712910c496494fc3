// The section "Cluster": servers, nodes, workloads and upgrade plans.
#include <algorithm>

#include "kube/api/pod.h"
#include "kube/api/replication_status.h"
#include "kube/api/servers.h"
#include "lib/base/strings.h"
#include "ops/status/checks.h"
#include "ops/status/wording.h"

namespace skerry::status {
namespace {

// Returns false if the list shows that there is no quorum.
bool check_members(const Facts& facts, Section& section) {
  if (!was_read(facts, facts.members, "HA members", section)) return true;
  const Json& members = json::list_of(*facts.members, "members");
  const std::string list = "skerry member list" + facts.commands.flags;
  const auto is_down = [](const Json& member) { return json::str(member, "state") == "silent"; };
  size_t voters = 0, reachable_voters = 0;
  for (const Json& member : members) {
    if (json::str(member, "role") == "learner") continue;
    ++voters;
    if (!is_down(member)) ++reachable_voters;
  }
  section.summarize(
      ratio(members.size() - std::count_if(members.begin(), members.end(), is_down), members.size(), "members up"));
  // One of two servers that the witness has allowed to run alone stays ready without it.
  const bool has_quorum = 2 * reachable_voters > voters || facts.api_ready.has_value();
  if (!has_quorum)
    section.add({"NoQuorum",
                 "There is no quorum (" + ratio(reachable_voters, voters, "voters reachable") + "), so writes fail", "",
                 "Bring the others back; if they are lost, see cluster-reset", list});
  for (const Json& member : members)
    if (is_down(member))
      section.add({"ServerDown",
                   "Member " + json::str(member, "name") + " (" + json::str(member, "address") + ") is unreachable", "",
                   "Check its power and network, and run there", "skerry status"});
  if (has_quorum)
    for (const std::string& warning : json::strings(json::find(*facts.members, "warnings")))
      section.add({"MemberWarning", "HA is at risk", warning, "See the members", list});
  return has_quorum;
}

// Servers on an external etcd have no member list. The annotation names all of them, the endpoints those that serve.
void check_api_endpoints(const Facts& facts, Section& section) {
  if (!was_read(facts, facts.api_endpoints, "servers", section)) return;
  const Json& slice = *facts.api_endpoints;
  const auto servers = api::servers_in(json::str(slice, {"metadata", "annotations", api::kServersAnnotation}));
  if (servers.size() < 2) return;
  std::set<std::string> serving;
  for (const Json& endpoint : json::list_of(slice, "endpoints"))
    for (const std::string& address : json::strings(json::find(endpoint, "addresses")))
      serving.insert("https://" + (address.find(':') == std::string::npos ? address : "[" + address + "]"));
  size_t up = 0;
  for (const std::string& url : servers) {
    if (serving.contains(url.substr(0, url.rfind(':')))) ++up;
    else
      section.add({"ServerDown", "Server " + url + " is not serving", "", "Check its power and network, and run there",
                   "skerry status"});
  }
  section.summarize(ratio(up, servers.size(), "servers up"));
}

// Returns the nodes that are not ready. The conditions of this machine's own node belong to the section "Machine".
std::set<std::string> check_nodes(const Facts& facts, Section& section) {
  std::set<std::string> down;
  if (!was_read(facts, facts.nodes, "nodes", section)) return down;
  bool is_registered = false;
  for (const Json& node : *facts.nodes) {
    if (!api::condition_is_true(node, "Ready")) down.insert(object_name(node));
    if (facts.has_node && object_name(node) == facts.name) is_registered = true;
    else check_node_conditions(facts, node, section);
  }
  if (facts.has_node && !is_registered)
    section.add(see_log(facts, "NodeNotRegistered", "The cluster has no Node " + facts.name));
  if (!down.empty()) section.state = State::kProblem;
  section.summarize(ratio(facts.nodes->size() - down.size(), facts.nodes->size(), "nodes ready"));
  return down;
}

void check_upgrade_plans(const Facts& facts, Section& section) {
  if (!was_read(facts, facts.upgrade_plans, "UpgradePlans", section)) return;
  for (const Json& plan : *facts.upgrade_plans)
    if (json::str(plan, {"status", "state"}) == "Stopped")
      section.add({"UpgradeStopped", "UpgradePlan " + object_name(plan) + " has stopped",
                   json::str(plan, {"status", "message"}), "Fix the cause, then change the plan",
                   facts.commands.kubectl + " edit upgradeplan " + object_arguments(plan)});
}

// A pod that a quota or an admission rule rejects never appears in the list of pods.
void check_deployments(const Facts& facts, Section& section) {
  if (!was_read(facts, facts.deployments, "Deployments", section)) return;
  for (const Json& deployment : *facts.deployments)
    if (api::condition_is_true(deployment, "ReplicaFailure"))
      section.add({"ReplicaFailure", "Deployment " + object_name(deployment) + " cannot scale",
                   json::str(api::find_condition(deployment, "ReplicaFailure"), "message"), "See its conditions",
                   facts.commands.kubectl + " get deployment " + object_arguments(deployment) + " -o yaml"});
}

void check_load_balancers(const Facts& facts, Section& section) {
  if (!was_read(facts, facts.services, "Services", section)) return;
  for (const Json& service : *facts.services) {
    const Json& condition = api::find_condition(service, "skerry.io/LoadBalancer");
    const bool has_address = !json::find(service, {"status", "loadBalancer", "ingress"}).empty();
    if (json::str(condition, "status") == "False" && !has_address)
      section.add({"LoadBalancerPending", "Service " + object_name(service) + " has no external IP",
                   json::str(condition, "message"), "See its events",
                   facts.commands.kubectl + " describe service " + object_arguments(service)});
  }
}

void check_faults(const Facts& facts, const Result<Json>& faults, const std::string& what, Section& section) {
  if (!was_read(facts, faults, what, section)) return;
  for (const Json& fault : *faults) {
    const std::string kind = json::str(fault, "kind"), ns = json::str(fault, "namespace"),
                      name = json::str(fault, "name");
    section.add(
        {json::str(fault, "reason"), kind + " " + ns + "/" + name + " needs attention", json::str(fault, "message"),
         "See its status",
         facts.commands.kubectl + " describe " + to_lower(kind) + " -n " + shell_word(ns) + " " + shell_word(name)});
  }
}

void check_local_pods(const Facts& facts, Section& section) {
  if (!facts.has_node || !was_read(facts, facts.local_pods, "local pods", section)) return;
  check_pods(facts, *facts.local_pods, {}, facts.commands.local_kubectl, section);
  section.summary += " here";
}

Section cluster_from_agent(const Facts& facts) {
  Section section{State::kUnknown, "not checked without the server"};
  if (facts.server_probe) {
    section = {};
    check_nodes(facts, section);
    section.summary = "other nodes not shown on an agent";
  }
  check_local_pods(facts, section);
  return section;
}

}  // namespace

void check_node_conditions(const Facts& facts, const Json& node, Section& section) {
  const std::string subject = "Node " + object_name(node);
  const bool on_agent = facts.role == Role::kAgent;
  const std::string advice = on_agent ? "For details, run on a server" : "See its conditions and events";
  const std::string describe = facts.commands.kubectl + " describe node " + object_arguments(node);
  const Json& ready = api::find_condition(node, "Ready");
  const std::string duration = for_how_long(json::str(ready, "lastTransitionTime"), facts.now);
  if (json::str(ready, "status") == "Unknown" && object_name(node) != facts.name) {
    section.add({"NodeNotReady", subject + " has been marked unreachable" + duration, "",
                 "Check its power and network, and run there", "skerry status"});
    return;  // its other conditions are stale
  }
  const std::string degraded = json::str(api::find_condition(node, "HostDegraded"), "message");
  if (json::str(ready, "status") != "True")
    section.add(
        {"NodeNotReady", subject + " has not been ready" + duration, json::str(ready, "message"), advice, describe});
  else if (const size_t fault = degraded.find(kPodNetworkFault); fault != std::string::npos)
    section.add({"PodNetworkFault", subject + " has a fault in its pod network",
                 degraded.substr(fault + kPodNetworkFault.size()), advice, describe});
  for (const char* type :
       {"DiskPressure", "MemoryPressure", "PIDPressure", "NetworkUnavailable", "ServerEstranged", "UplinkBudgetUsedUp"})
    if (api::condition_is_true(node, type))
      section.add({type, subject + " reports " + type, json::str(api::find_condition(node, type), "message"), advice,
                   describe});
}

std::vector<VolumeCopies> synchronous_volumes(const Facts& facts) {
  std::vector<VolumeCopies> volumes;
  if (!facts.claims || !api_obstacle(facts).empty()) return volumes;
  for (const Json& claim : *facts.claims)
    if (const Json& condition = api::find_condition(claim, api::replication::kReplicated); !condition.is_null())
      volumes.push_back({object_name(claim), json::str(condition, "reason"), json::str(condition, "message")});
  return volumes;
}

Section assess_cluster(const Facts& facts) {
  if (const std::string obstacle = process_obstacle(facts); !obstacle.empty()) return unchecked_section(obstacle);
  if (facts.role == Role::kAgent) return cluster_from_agent(facts);
  Section section;
  const bool has_started = facts.server_start_error.empty();
  const bool has_quorum = !has_started || !facts.is_member || check_members(facts, section);
  if (!has_started || !facts.api_ready) {
    section.state = State::kProblem;
    section.summarize(has_quorum ? "API server not ready" : "no quorum");
    if (has_started && has_quorum)
      section.add(see_log(facts, "ServerNotReady", "The API server is not ready", facts.api_ready.error().message));
    check_local_pods(facts, section);
    return section;
  }
  if (!facts.is_member) check_api_endpoints(facts, section);
  const std::set<std::string> down_nodes = check_nodes(facts, section);
  if (was_read(facts, facts.pods, "pods", section))
    check_pods(facts, *facts.pods, down_nodes, facts.commands.kubectl, section);
  check_deployments(facts, section);
  check_load_balancers(facts, section);
  check_upgrade_plans(facts, section);
  check_faults(facts, facts.volume_faults, "volumes", section);
  check_faults(facts, facts.backup_faults, "backups", section);
  return section;
}

}  // namespace skerry::status
