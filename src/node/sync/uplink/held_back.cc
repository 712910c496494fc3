#include "node/sync/uplink/held_back.h"

#include "kube/api/autonomy.h"
#include "kube/api/pod.h"
#include "node/sync/urgent.h"

namespace skerry::agent {

bool status_can_wait(const Json& pod, const Json& patch) {
  if (is_urgent(pod) || !json::str(pod, {"metadata", "deletionTimestamp"}).empty()) return false;
  if (json::str(pod, {"status", "phase"}) != "Running" || !json::str(patch, {"status", "phase"}).empty()) return false;
  if (!json::find(patch, {"status", "podIP"}).is_null()) return false;  // the old one may be another pod's now
  // A fenced pod stands still while it is marked, and is bound by the promise that the server has.
  const Json& said = json::find(patch, "status");
  if (api::is_marked_disconnected(pod) ||
      (said.contains("conditions") && api::promise_in(said) != api::promise_in(json::find(pod, "status"))))
    return false;
  if (json::str(api::find_condition(pod, "Ready"), "status") == "True") return true;
  // Roll-outs and Services wait for that. Also after each silence, in which the server takes all pods for not ready.
  if (json::str(api::find_condition(patch, "Ready"), "status") == "True") return false;
  for (const Json& container : json::list_of(json::find(pod, "status"), "containerStatuses"))
    if (json::integer(container, "restartCount", 0) > 0) return true;
  return false;
}

bool HeldBack::can_wait(const api::Request& request) const {
  if (request.gvr.resource == "events") return true;
  if (request.gvr != api::kPods || request.subresource != "status") return false;
  const api::ObjectPtr pod = pods_.get(api::make_key(request.ns, request.name));
  return pod && status_can_wait(pod->json(), request.body);
}

Result<api::Response> HeldBack::send(api::Request request) {
  if (const auto wait = allowance_.wait(); wait && can_wait(request))
    return Error(Reason::kServiceUnavailable, wait->message);
  return uplink_.send(std::move(request));
}

}  // namespace skerry::agent
