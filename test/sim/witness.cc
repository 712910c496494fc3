#include "witness.h"

#include "kube/api/pod.h"
#include "users.h"

namespace skerry::sim {
namespace {

// Within that time controllers take note of something, also on slow disks.
constexpr Time kNoted = 2 * kMinute;

// What only one object may have.
std::vector<std::string> claims_of(const api::Object& object) {
  std::vector<std::string> claims;
  const Json json = object.json();
  auto add = [&](const char* what, const Json& value) {
    if (const std::string text = value.is_string() ? value.get<std::string>()
                                 : value.is_null() ? ""
                                                   : json::dump(value);
        !text.empty() && text != "None" && text != "0")
      claims.push_back(what + text);
  };
  add("address ", json::find(json, {"spec", "clusterIP"}));
  add("volume ", json::find(json, {"spec", "volumeName"}));
  add("pod range ", json::find(json, {"spec", "podCIDR"}));
  for (auto& port : json::list_of(json::find(json, "spec"), "ports")) add("node port ", json::find(port, "nodePort"));
  return claims;
}

std::string count(size_t n) { return std::to_string(n); }

}  // namespace

void Witness::follow(registry::Registry& registry) {
  for (auto& [uid, job] : jobs_) job.running.clear();
  limited_.clear();
  guarded_.clear();
  guarded_hindrance_.happened();
  claims_ = {};
  auto see = [&registry](const api::Gvr& gvr, std::function<void(const api::Object&, bool is_there)> look) {
    registry.observe(gvr, registry::Registry::Moment::kFirst, [look](const registry::Event& event, auto&) {
      if (!event.is_volatile) look(event.object(), event.after != nullptr);
    });
    for (auto& object : registry.objects(gvr)) look(*object, true);
  };
  see(api::kJobs, [this](auto& job, bool) { see_job(job); });  // before their pods
  see(api::kPods, [this](auto& pod, bool is_there) { see_pod(pod, is_there); });
  see(api::kConfigMaps, [this](auto& object, bool is_there) { see_limited(object, is_there); });
  for (const auto& gvr : {api::kServices, api::kNodes, api::kPersistentVolumeClaims})
    see(gvr, [this](auto& object, bool is_there) { see_owner(object, is_there); });
  registry.observe(api::kNodes, registry::Registry::Moment::kFirst,
                   [this](const registry::Event& event, auto&) { see_node(event.before, event.after); });
}

bool Witness::is_bound(const std::string& pod_uid, const std::string& node) const {
  const auto it = nodes_.find(pod_uid);
  return it != nodes_.end() && it->second == node;
}

void Witness::see_owner(const api::Object& object, bool is_there) {
  const std::string owner = object.meta().ns + "/" + object.meta().name;
  if (auto twice = claims_.hold(owner, is_there ? claims_of(object) : std::vector<std::string>())) fail(*twice);
}

void Witness::see_limited(const api::Object& object, bool is_there) {
  if (object.meta().ns != kLimitedNamespace) return;
  if (is_there) limited_.insert(object.meta().name);
  else limited_.erase(object.meta().name);
  if (limited_.size() > kMostLimited)
    fail("there are " + count(limited_.size()) + " ConfigMaps where a quota allows " + count(kMostLimited));
}

void Witness::see_node(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  if (!before || !after || !on_given_up) return;
  // Only then is it worth a look inside.
  constexpr std::string_view kSilent = "NodeStatusUnknown";
  if (after->bytes()->find(kSilent) == std::string::npos || before->bytes()->find(kSilent) != std::string::npos) return;
  on_given_up(after->meta().name);
}

// ---- pods -------------------------------------------------------------------------------------------

void Witness::see_pod(const api::Object& pod, bool is_there) {
  if (const std::string node = api::node_of_pod(pod); !node.empty()) nodes_.emplace(pod.meta().uid, node);
  see_worker(pod, is_there);
  see_guarded(pod, is_there);
}

void Witness::see_worker(const api::Object& pod, bool is_there) {
  const api::OwnerReference* owner = pod.meta().controller();
  if (owner == nullptr || owner->kind != "Job") return;
  Work& job = jobs_[owner->uid];
  const std::string& uid = pod.meta().uid;
  const std::string phase = api::phase_of_pod(pod);
  if (phase == "Succeeded") job.succeeded.insert(uid);
  if (!is_there || pod.meta().deleting || phase == "Succeeded" || phase == "Failed") {
    job.ended.insert(uid);
    job.running.erase(uid);
    return;
  }
  job.running.insert(uid);
  if (static_cast<int64_t>(job.running.size()) > job.parallelism)
    fail("Job " + owner->name + " has " + count(job.running.size()) + " pods at a time, not " +
         std::to_string(job.parallelism));
}

// Whoever is evicted leaves as many behind as the budget says.
void Witness::see_guarded(const api::Object& object, bool is_there) {
  if (const std::string* app = api::find_label(object.meta().labels, kLabel); app == nullptr || *app != kGuarded)
    return;
  const Json pod = object.json();
  const std::string& uid = object.meta().uid;
  if (is_there && !object.meta().deleting && api::is_pod_ready(pod)) {
    guarded_.insert(uid);
    return;
  }
  if (guarded_.erase(uid) == 0) return;
  if (!object.meta().deleting ||
      json::str(api::find_condition(pod, "DisruptionTarget"), "reason") != "EvictionByEvictionAPI")
    return guarded_hindrance_.happened();
  if (guarded_.size() < kLeastGuarded && server_.is_over_for(kNoted) && guarded_hindrance_.is_over_for(kNoted))
    fail("an eviction leaves " + count(guarded_.size()) + " pods that serve, where a budget wants " +
         count(kLeastGuarded));
}

// ---- Jobs -------------------------------------------------------------------------------------------

void Witness::see_job(const api::Object& object) {
  const api::Meta& meta = object.meta();
  const Json job = object.json();
  Work& work = jobs_[meta.uid];
  work.parallelism = json::integer(job, {"spec", "parallelism"}, 1);
  const auto succeeded = static_cast<size_t>(json::integer(job, {"status", "succeeded"}));
  const auto failed = static_cast<size_t>(json::integer(job, {"status", "failed"}));
  if (succeeded > work.succeeded.size() || succeeded + failed > work.ended.size())
    fail("Job " + meta.name + " counts " + count(succeeded) + " pods that succeeded and " + count(failed) +
         " that failed; there were " + count(work.succeeded.size()) + " and " +
         count(work.ended.size() - work.succeeded.size()));
  if (const api::OwnerReference* owner = meta.controller(); owner != nullptr && owner->kind == "CronJob")
    if (auto [run, is_new] = runs_.emplace(owner->uid + "/" + meta.name, meta.uid); !is_new && run->second != meta.uid)
      fail("CronJob " + owner->name + " runs twice for one time: " + meta.name);
}

}  // namespace skerry::sim
