#include "node/pods/standby.h"

#include "node/images/image_volumes.h"
#include "node/pods/admit.h"

namespace skerry::agent {
namespace {

Waiting pull_standby_images(PodSync& sync, ContainerStarter& starter, const NodePressure& pressure) {
  // It takes none of the node's capacity, but the limits on the size of one pod apply.
  if (const auto failure = refuse(sync.pod, {}, Json(), {}, {})) return {failure->reason, failure->message};
  if (pressure.disk) {  // No eviction would free the space of its images.
    sync.requeue_after(seconds(30));
    return {"DiskPressure", "No image is pulled for it while the node's disk is nearly full"};
  }
  bool complete = true;
  for (const Json& user : image_users(sync.pod))
    if (!starter.pull_once(sync, user, "")) complete = false;
  if (const auto failed = sync.waiting.find(""); failed != sync.waiting.end()) return failed->second;
  if (!complete) return {"Pulling", "Its images are being pulled"};
  if (json::find(sync.pod, {"metadata", "labels"}).contains("skerry.io/fetch-ahead"))
    return {"Fetched", "This node keeps these images for a roll-out"};
  return {"Standby", "This node runs its CronJob while the server is away"};
}

}  // namespace

Json sync_standby_pod(PodSync& sync, ContainerStarter& starter, const NodePressure& pressure) {
  const Waiting state = pull_standby_images(sync, starter, pressure);
  Json status = json::object_or_empty(json::find(sync.pod, "status"));
  status["reason"] = state.reason;
  status["message"] = state.message;
  return status;
}

}  // namespace skerry::agent
