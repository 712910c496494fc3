// The section "Cluster": servers, nodes, workloads and upgrade plans.
#include <algorithm>

#include "kube/api/pod.h"
#include "kube/api/replication_status.h"
#include "kube/api/servers.h"
#include "kube/api/spare.h"
#include "kube/health/cluster.h"
#include "kube/health/jobs.h"
#include "kube/health/storage.h"
#include "kube/health/workloads.h"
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
  const health::Causes down = health::server_causes(slice, facts.nodes.value_or(Json()));
  for (const health::Cause& cause : down)
    section.add(finding_for(cause, "Check its power and network, and run there", "skerry status"));
  section.summarize(ratio(servers.size() - down.size(), servers.size(), "servers up"));
}

void check_datastore(const Facts& facts, Section& section) {
  if (!was_read(facts, facts.datastore, "datastore's state", section)) return;
  if (const auto cause = health::datastore_cause(*facts.datastore, facts.now))
    section.add(see_log(facts, cause->reason, cause->summary, cause->detail), state_for(*cause));
}

// A member whose disk has failed is still reachable, so the member list does not show it as down.
void check_serving_members(const Facts& facts, Section& section) {
  const bool has_unreachable = std::ranges::count(section.findings, "ServerDown", &Finding::reason) > 0;
  for (const health::Cause& cause : health::member_causes(facts.datastore.value_or(Json()))) {
    if (cause.kind == "Datastore")
      section.add(see_log(facts, cause.reason, cause.summary, cause.detail), state_for(cause));
    else if (!has_unreachable || cause.reason != "ServerDown")
      section.add(finding_for(cause, "For details, run there", "skerry status"));
  }
}

// Returns the nodes that are not ready. The conditions of this machine's own node belong to the section "Machine".
std::set<std::string> check_nodes(const Facts& facts, Section& section) {
  std::set<std::string> down;
  if (!was_read(facts, facts.nodes, "nodes", section)) return down;
  bool is_registered = false;
  size_t asleep = 0;
  for (const Json& node : *facts.nodes) {
    asleep += api::spare::is_asleep(node);
    if (api::spare::is_asleep(node) || !api::condition_is_true(node, "Ready")) down.insert(object_name(node));
    if (facts.has_node && object_name(node) == facts.name) is_registered = true;
    else check_node_conditions(facts, node, section);
  }
  if (facts.has_node && !is_registered)
    section.add(see_log(facts, "NodeNotRegistered", "The cluster has no Node " + facts.name));
  if (down.size() > asleep) section.state = State::kProblem;
  section.summarize(ratio(facts.nodes->size() - down.size(), facts.nodes->size() - asleep, "nodes ready"));
  if (asleep > 0) section.summarize(std::to_string(asleep) + " asleep");
  return down;
}

void add_object_finding(const Facts& facts, const health::Cause& cause, Section& section) {
  const std::string object =
      to_lower(cause.kind) + (cause.ns.empty() ? "" : " -n " + shell_word(cause.ns)) + " " + shell_word(cause.name);
  const std::string& kubectl = facts.commands.kubectl;
  if (cause.kind == "UpgradePlan")
    section.add(finding_for(cause, "Fix the cause, then change the plan", kubectl + " edit " + object));
  else if (cause.kind == "Deployment")
    section.add(finding_for(cause, "See its conditions", kubectl + " get " + object + " -o yaml"));
  else section.add(finding_for(cause, "See its status and events", kubectl + " describe " + object), state_for(cause));
}

void check_restores(const Facts& facts, Section& section) {
  if (!was_read(facts, facts.restore_states, "restores", section)) return;
  for (const Json& state : *facts.restore_states)
    if (const auto cause = health::restore_cause(state, facts.claims.value_or(Json())))
      add_object_finding(facts, *cause, section);
}

void check_objects(const Facts& facts, const Result<Json>& objects, const std::string& what,
                   std::optional<health::Cause> (*judge)(const Json&), Section& section) {
  if (!was_read(facts, objects, what, section)) return;
  for (const Json& object : *objects)
    if (const auto cause = judge(object); cause && cause->severity != health::Severity::kInfo)
      add_object_finding(facts, *cause, section);
}

void check_jobs(const Facts& facts, Section& section) {
  if (!was_read(facts, facts.jobs, "Jobs", section) || !was_read(facts, facts.cron_jobs, "CronJobs", section)) return;
  const Json system =
      was_read(facts, facts.kube_system, "the time zone of CronJobs", section) ? *facts.kube_system : Json();
  for (const health::Cause& cause : health::job_causes(*facts.cron_jobs, *facts.jobs, system, facts.now))
    add_object_finding(facts, cause, section);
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
  for (const health::Cause& cause : health::node_causes(node)) {
    Finding finding = finding_for(cause, advice, describe);
    const std::string duration = for_how_long(cause, facts.now);
    if (cause.reason == health::reason::kNodeNotReady && health::is_unreachable(node) && cause.name != facts.name)
      finding = {cause.reason, subject + " has been marked unreachable" + duration, "",
                 "Check its power and network, and run there", "skerry status"};
    else if (cause.reason == health::reason::kNodeNotReady) finding.cause = subject + " has not been ready" + duration;
    else if (cause.reason == health::reason::kNodePressure) finding.reason = cause.condition;
    section.add(std::move(finding));
  }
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
  if (has_started && has_quorum) check_datastore(facts, section);
  if (!has_started || !facts.api_ready) {
    section.state = State::kProblem;
    section.summarize(has_quorum ? "API server not ready" : "no quorum");
    if (has_started && has_quorum)
      section.add(see_log(facts, "ServerNotReady", "The API server is not ready", facts.api_ready.error().message));
    check_local_pods(facts, section);
    return section;
  }
  if (!facts.is_member) check_api_endpoints(facts, section);
  check_serving_members(facts, section);
  const std::set<std::string> down_nodes = check_nodes(facts, section);
  if (was_read(facts, facts.pods, "pods", section))
    check_pods(facts, *facts.pods, down_nodes, facts.commands.kubectl, section);
  check_objects(facts, facts.deployments, "Deployments", health::deployment_cause, section);
  check_jobs(facts, section);
  check_objects(facts, facts.services, "Services", health::service_cause, section);
  check_objects(facts, facts.upgrade_plans, "UpgradePlans", health::upgrade_cause, section);
  check_objects(facts, facts.claims, "volumes", health::claim_cause, section);
  check_objects(facts, facts.backup_schedules, "backups", health::backup_cause, section);
  check_restores(facts, section);
  return section;
}

}  // namespace skerry::status
