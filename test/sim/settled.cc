// What must be true in the end, when all that went wrong is over.
#include <algorithm>
#include <map>
#include <set>

#include "kube/api/node_outline.h"
#include "kube/api/pod.h"
#include "kube/api/storage.h"
#include "world.h"

namespace skerry::sim {
namespace {

// Jobs that a CronJob keeps unless it says otherwise.
constexpr int kFailedRunsKept = 1, kRunsKept = 3;

bool is_true(const Json& object, std::string_view condition) { return api::condition_is_true(object, condition); }

// Each of status' numbers is `wanted`, and the controller has seen what is wanted.
bool says(const api::Object& object, const Json& json, std::initializer_list<const char*> numbers, int64_t wanted) {
  return json::integer(json, {"status", "observedGeneration"}) == object.meta().generation &&
         std::all_of(numbers.begin(), numbers.end(), [&](const char* number) {
           return json::integer(json, {"status", number}) == wanted;
         });
}
std::string told_by(const char* kind, const api::Object& object, const Json& json) {
  return std::string(kind) + " " + object.meta().name + " says: " + json::dump(json::find(json, "status"));
}

}  // namespace

void World::settle(const std::string& when, Time limit) {
  const Time begun = now();
  std::string why = "?";
  while (!why.empty()) {
    sleep(kSecond + (now() - begun) / 20);  // looking costs more than anything that goes on then
    why = unsettled();
    if (!why.empty() && nodes_.size() > 100) note("not settled yet: " + why);
    if (now() - begun > limit && !why.empty()) fail(when + " the cluster does not settle: " + why);
  }
  note("settled " + when + " within" + show(now() - begun));
}

std::string World::unsettled() {
  if (server_ == nullptr) return "the server is not up";
  for (auto& user : users_)
    if (!user->done()) return "a user still works";
  auto& registry = server_->registry();
  for (auto& node : nodes_) {
    auto object = registry.find(api::kNodes, "", node->machine.name);
    if (!object || !is_true(object->json(), "Ready")) return node->machine.name + " is not ready";
    if (object->bytes()->find("node.kubernetes.io/unreachable") != std::string::npos)
      return node->machine.name + " is tainted";
  }
  for (auto part :
       {&World::unsettled_deployments, &World::unsettled_sets, &World::unsettled_jobs, &World::unsettled_pods,
        &World::unsettled_services, &World::unsettled_daemons, &World::unsettled_limits, &World::unsettled_volumes,
        &World::unsettled_things, &World::unsettled_watches, &World::unsettled_mirrors, &World::unsettled_tunnels})
    if (std::string why = (this->*part)(); !why.empty()) return why;
  return "";
}

std::string World::unsettled_watches() {
  int64_t last = 0;
  for (auto& w : history_.writes) last = std::max(last, w.revision);
  for (auto& user : users_) {
    const Hearing* newest = nullptr;
    for (auto& h : history_.hearings)
      if (h.watcher == user->name()) newest = &h;
    if (newest->from < last && (newest->events.empty() || newest->events.back().revision < last))
      return user->name() + " has not heard of the last write";
  }
  return "";
}

// Each node knows the others as they are, whatever the server has left out. In a crowd some stand for all.
std::string World::unsettled_mirrors() {
  std::map<std::string, uint64_t> wanted;
  for (auto& node : server_->registry().objects(api::kNodes))
    wanted[node->meta().name] = api::outline_hash(*api::Object::from_json(api::node_outline(node->json())));
  for (size_t i = 0; i < nodes_.size(); i += 1 + nodes_.size() / 20) {
    const std::string& name = nodes_[i]->machine.name;
    if (nodes_[i]->agent == nullptr) return name + " has no agent";
    std::map<std::string, uint64_t> known = {{name, wanted[name]}};
    for (auto& other : nodes_[i]->agent->source(api::kNodes).all())
      known.emplace(other->meta().name, api::outline_hash(*other));
    if (known != wanted) return name + " does not know the other nodes as they are";
  }
  return "";
}

// Each node has one, and it leads there. In a crowd some are called for all.
std::string World::unsettled_tunnels() {
  if (!thrifty_) return "";
  if (const size_t held = server_->tunnels().held(); held != nodes_.size())
    return "the server holds " + std::to_string(held) + " tunnels";
  std::string why;
  finish(start(*server_process_, [&] {
    for (size_t i = 0; i < nodes_.size() && why.empty(); i += 1 + nodes_.size() / 20)
      if (const std::string& name = nodes_[i]->machine.name;
          !call_through(server_->tunnels(), name, i == 0 ? 300'000 : 100))
        why = "nothing goes through the tunnel of " + name;
  }));
  return why;
}

std::string World::unsettled_deployments() {
  for (auto& object : server_->registry().objects(api::kDeployments)) {
    const Json d = object->json();
    if (!says(*object, d, {"replicas", "updatedReplicas", "readyReplicas", "availableReplicas"},
              json::integer(d, {"spec", "replicas"})))
      return told_by("Deployment", *object, d);
  }
  return "";
}

std::string World::unsettled_pods() {
  std::set<std::string> known;
  for (auto& object : server_->registry().objects(api::kPods)) {
    const Json pod = object->json();
    const std::string name = "pod " + object->meta().name, on = json::str(pod, {"spec", "nodeName"});
    known.insert(object->meta().uid);
    if (object->meta().deleting) return name + " is being deleted";
    const bool wanted = !api::is_pod_terminal(pod);
    if (wanted && !is_true(pod, "Ready")) return name + " is not ready: " + json::dump(json::find(pod, "status"));
    const Json& containers = json::list_of(json::find(pod, "status"), "containerStatuses");
    for (auto& node : nodes_) {
      const std::string runs = node->machine.running(object->meta().uid);
      const bool is_here = wanted && node->machine.name == on;
      if (runs.empty() == is_here) return name + (is_here ? " does not run on " : " runs on ") + node->machine.name;
      if (is_here && (containers.empty() || json::str(containers[0], "containerID") != "skerry://" + runs))
        return "the status of " + name + " is not of the container that runs: " + json::dump(containers);
    }
  }
  for (auto& node : nodes_)
    for (auto& [id, sandbox] : node->machine.sandboxes)
      if (!known.contains(sandbox.config.pod_uid))
        return node->machine.name + " keeps what was pod " + sandbox.config.pod_name;
  return "";
}

std::string World::unsettled_services() {
  auto& registry = server_->registry();
  for (auto& service : registry.objects(api::kServices, kNamespace)) {
    const std::string& name = service->meta().name;
    if (name == "kubernetes") continue;
    std::set<std::string> wanted, told;
    for (auto& pod : registry.objects(api::kPods, kNamespace))
      if (const std::string* app = api::find_label(pod->meta().labels, kLabel);
          app != nullptr && *app == name && !api::is_pod_terminal(pod->json()))
        wanted.insert(json::str(pod->json(), {"status", "podIP"}));
    for (auto& slice : registry.objects(api::kEndpointSlices, kNamespace)) {
      const std::string* of = api::find_label(slice->meta().labels, "kubernetes.io/service-name");
      if (of == nullptr || *of != name) continue;
      const Json json = slice->json();
      for (auto& endpoint : json::array_or_empty(json::find(json, "endpoints")))
        if (json::boolean(endpoint, {"conditions", "ready"}))
          for (auto& address : json::array_or_empty(json::find(endpoint, "addresses")))
            told.insert(address.get<std::string>());
    }
    if (wanted != told)
      return "the EndpointSlices of " + name + " name " + std::to_string(told.size()) + " pods, not the " +
             std::to_string(wanted.size()) + " that there are";
  }
  return "";
}

// One pod on each node. That they are ready and run there is true of all pods.
std::string World::unsettled_daemons() {
  auto& registry = server_->registry();
  for (auto& object : registry.objects(api::kDaemonSets)) {
    std::map<std::string, int> pods;
    for (auto& pod : registry.objects(api::kPods, kNamespace))
      if (const std::string* app = api::find_label(pod->meta().labels, kLabel);
          app != nullptr && *app == object->meta().name && !api::is_pod_terminal(pod->json()))
        ++pods[json::str(pod->json(), {"spec", "nodeName"})];
    for (auto& node : nodes_)
      if (const int n = pods[node->machine.name]; n != 1)
        return node->machine.name + " has " + std::to_string(n) + " pods of DaemonSet " + object->meta().name;
    const Json d = object->json();
    if (!says(*object, d,
              {"desiredNumberScheduled", "currentNumberScheduled", "updatedNumberScheduled", "numberReady",
               "numberAvailable"},
              static_cast<int64_t>(nodes_.size())))
      return told_by("DaemonSet", *object, d);
  }
  return "";
}

// The pods 0 to n, all of the newest version.
std::string World::unsettled_sets() {
  auto& registry = server_->registry();
  for (auto& object : registry.objects(api::kStatefulSets)) {
    const Json set = object->json();
    const int64_t wanted = json::integer(set, {"spec", "replicas"});
    if (!says(*object, set, {"replicas", "readyReplicas", "availableReplicas", "updatedReplicas"}, wanted) ||
        json::str(set, {"status", "currentRevision"}) != json::str(set, {"status", "updateRevision"}))
      return told_by("StatefulSet", *object, set);
    for (int64_t i = 0; i < wanted; ++i)
      if (const std::string name = object->meta().name + "-" + std::to_string(i);
          !registry.find(api::kPods, kNamespace, name))
        return "there is no pod " + name;
  }
  return "";
}

// All have ended, nobody waits to be counted, and of CronJobs there are no more than are kept.
std::string World::unsettled_jobs() {
  auto& registry = server_->registry();
  std::map<std::string, std::pair<int, int>> runs;  // of CronJobs, by uid: succeeded, failed
  for (auto& object : registry.objects(api::kJobs)) {
    const Json job = object->json();
    const bool succeeded = is_true(job, "Complete");
    if (!succeeded && !is_true(job, "Failed")) return told_by("Job", *object, job);
    const int64_t wanted = json::integer(job, {"spec", "completions"});
    if ((succeeded && json::integer(job, {"status", "succeeded"}) < wanted) ||
        json::integer(job, {"status", "active"}) != 0 ||
        !json::find(job, {"status", "uncountedTerminatedPods"}).empty())
      return told_by("Job", *object, job);
    if (const api::OwnerReference* owner = object->meta().controller(); owner != nullptr)
      ++(succeeded ? runs[owner->uid].first : runs[owner->uid].second);
  }
  for (auto& object : registry.objects(api::kCronJobs)) {
    const Json cron_job = object->json();
    const auto& [succeeded, failed] = runs[object->meta().uid];
    if (succeeded > kRunsKept || failed > kFailedRunsKept ||
        !json::list_of(json::find(cron_job, "status"), "active").empty())
      return told_by("CronJob", *object, cron_job) + ", and " + std::to_string(succeeded) + " of its Jobs succeeded, " +
             std::to_string(failed) + " failed";
  }
  for (auto& pod : registry.objects(api::kPods))
    if (pod->meta().has_finalizers) return "pod " + pod->meta().name + " has not been counted";
  return "";
}

// Quotas and budgets say what there is.
std::string World::unsettled_limits() {
  auto& registry = server_->registry();
  for (auto& object : registry.objects(api::kResourceQuotas)) {
    const Json quota = object->json();
    if (json::str(quota, {"status", "used", "configmaps"}) !=
        std::to_string(registry.objects(api::kConfigMaps, object->meta().ns).size()))
      return told_by("ResourceQuota", *object, quota);
  }
  for (auto& object : registry.objects(api::kPodDisruptionBudgets)) {
    const Json budget = object->json();
    if (!registry.find(api::kDeployments, kNamespace, kGuarded)) continue;
    if (!says(*object, budget, {"currentHealthy", "expectedPods"}, kLeastGuarded + 1) ||
        json::integer(budget, {"status", "disruptionsAllowed"}) != 1 ||
        !json::object_or_empty(json::find(budget, {"status", "disruptedPods"})).empty())
      return told_by("PodDisruptionBudget", *object, budget);
  }
  return "";
}

// Every volume does for every claim.
std::string World::unsettled_volumes() {
  std::map<std::string, std::string> claimed, given;  // the uids of claims, by volume
  bool one_waits = false;
  for (auto& object : server_->registry().objects(api::kPersistentVolumeClaims)) {
    const api::storage::Claim claim(object);
    if (claim.meta().deleting || claim.phase == "Lost") return "claim " + claim.key + " does not go, or is lost";
    if (claim.phase == "Bound") claimed[claim.volume] = claim.meta().uid;
    else one_waits = true;
  }
  for (auto& object : server_->registry().objects(api::kPersistentVolumes)) {
    const api::storage::Volume volume(object);
    if (volume.phase == "Bound") given[volume.meta().name] = volume.claim_uid;
    else if (one_waits && volume.phase != "Released" && volume.meta().name != kWriter)
      return "a claim waits beside volume " + volume.meta().name;
  }
  return claimed == given ? "" : "claims and volumes do not agree on who has which";
}

// Objects of the custom kind are as its definition says, and go with it.
std::string World::unsettled_things() {
  const auto definition = server_->registry().find(api::kCustomResourceDefinitions, "", kThingsName);
  const auto client = server_->client();
  const auto things = client->list(kThings, kNamespace);
  if (!definition) {
    if (things) return "a custom kind is served without its definition";
    auto left = server_->store().read("/registry/" + std::string(kThingsName) + "/");
    return left && left->values.empty() ? "" : "objects of a custom kind are left without their definition";
  }
  if (definition->meta().deleting) return "a definition is being deleted";
  if (!is_true(definition->json(), "Established")) return "a custom kind is not established";
  if (!things) return "a custom kind is not served: " + things.error().message;
  const bool coloured = have_colour(definition->json());
  for (auto& thing : things->items)
    if (json::find(thing->json(), {"spec", "colour"}).is_string() != coloured)
      return "an object is not as its definition says: " + json::dump(thing->json());
  return "";
}

// Nothing is told twice, however often it was sent.
void World::check_events() {
  std::map<std::string, int64_t> untold;  // starts of containers, by pod
  for (auto& node : nodes_)
    for (auto& [uid, starts] : node->machine.starts) untold[uid] += starts;
  for (auto& object : server_->registry().objects(api::kEvents))
    if (const Json event = object->json(); json::str(event, "reason") == "Started")
      if ((untold[json::str(event, {"involvedObject", "uid"})] -= json::integer(event, "count")) < 0)
        fail("events tell of more starts than there were: " + object->meta().name);
}

void World::check_history() {
  auto must_be_none = [](const std::optional<std::string>& wrong) {
    if (wrong) fail(*wrong);
  };
  must_be_none(find_lost_write(history_.writes, history_.reads));
  must_be_none(find_revision_going_back(history_.writes));
  must_be_none(find_lost_write(history_.other_writes, history_.other_reads));
  must_be_none(find_revision_going_back(history_.other_writes));
  for (size_t i = 0; i < history_.hearings.size(); ++i) {
    must_be_none(find_watch_fault(history_.hearings[i], history_.writes));
    for (size_t j = 0; j < i; ++j) must_be_none(find_disagreement(history_.hearings[i], history_.hearings[j]));
  }
}

}  // namespace skerry::sim
