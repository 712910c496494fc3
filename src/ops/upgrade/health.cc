#include "ops/upgrade/health.h"

#include <algorithm>

namespace skerry::upgrade {

std::map<std::string, Health::Pod> pods_in(const Json& list) {
  std::map<std::string, Health::Pod> pods;
  for (const Json& item : json::list_of(list, "items")) {
    const Json& meta = json::find(item, "metadata");
    Health::Pod& pod = pods[json::str(meta, "uid")];
    pod.name = json::str(meta, "namespace") + "/" + json::str(meta, "name");
    pod.lasts = json::str(item, {"spec", "restartPolicy"}, "Always") == "Always" && !meta.contains("deletionTimestamp");
    for (const Json& condition : json::list_of(json::find(item, "status"), "conditions"))
      if (json::str(condition, "type") == "Ready") pod.ready = json::str(condition, "status") == "True";
  }
  return pods;
}

Json health_to_json(const Health& health) {
  Json kept;
  kept["inTouch"] = health.in_touch;
  kept["testPod"] = health.runs_test_pod;
  kept["defaultRoute"] = health.has_default_route;
  kept["podNetwork"] = health.has_pod_network;
  for (const auto& [uid, pod] : health.pods)
    if (pod.ready && pod.lasts) kept["readyPods"][uid] = pod.name;
  return kept;
}

Health health_from_json(const Json& kept) {
  Health health{.in_touch = json::boolean(kept, "inTouch"),
                .has_default_route = json::boolean(kept, "defaultRoute"),
                .runs_test_pod = json::boolean(kept, "testPod"),
                .has_pod_network = json::boolean(kept, "podNetwork")};
  const Json& pods = json::object_or_empty(json::find(kept, "readyPods"));
  for (auto it = pods.begin(); it != pods.end(); ++it) health.pods[it.key()] = {json::str(pods, it.key()), true, true};
  return health;
}

std::string why_unusable(const Health& before, const Health& now) {
  if (!now.down.empty()) return now.down;
  // Only the server can have taken all of them away.
  const bool had_pods =
      std::ranges::any_of(before.pods, [](auto& pod) { return pod.second.ready && pod.second.lasts; });
  return had_pods && now.pods.empty() && !now.in_touch ? "the node has lost the record of its pods" : "";
}

std::string why_worse(const Health& before, const Health& now) {
  if (std::string why = why_unusable(before, now); !why.empty()) return why;
  if (before.in_touch && !now.in_touch) return "the node cannot reach the cluster's servers";
  for (const auto& [uid, was] : before.pods)
    if (const auto is = now.pods.find(uid); was.ready && is != now.pods.end() && is->second.lasts && !is->second.ready)
      return "pod " + was.name + " is not ready any more";
  return "";
}

}  // namespace skerry::upgrade
