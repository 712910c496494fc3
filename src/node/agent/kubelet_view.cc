// Agent: what the kubelet's endpoint asks.
#include "node/agent/agent.h"
#include "node/kubelet/stats/meter.h"
#include "node/volumes/storage.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

const runtime::ContainerInfo* newest(const std::vector<runtime::ContainerInfo>& all, const std::string& name) {
  const runtime::ContainerInfo* found = nullptr;
  for (auto& c : all)
    if (c.config.name == name &&
        (!found || std::pair(c.config.attempt, c.created_at) > std::pair(found->config.attempt, found->created_at)))
      found = &c;
  return found;
}

const runtime::SandboxInfo* newest_sandbox(const std::vector<runtime::SandboxInfo>& all, const std::string& uid) {
  const runtime::SandboxInfo* found = nullptr;
  for (auto& s : all)
    if (s.config.pod_uid == uid && (!found || s.config.attempt >= found->config.attempt)) found = &s;
  return found;
}

}  // namespace

Result<Json> Agent::known_pod(const std::string& ns, const std::string& pod, const std::string& uid) const {
  auto found = pods_->find(ns, offline_runs_->name_here(ns, guest_ != nullptr ? guest_->name_here(ns, pod) : pod));
  if (!found || (!uid.empty() && json::str(*found, {"metadata", "uid"}) != uid))
    return Error(Reason::kNotFound, "pod \"" + pod + "\" not found");
  return std::move(*found);
}

Result<ContainerRef> Agent::find_container(const std::string& ns, const std::string& pod_name,
                                           const std::string& container, const std::string& uid) {
  Json pod = TRY(known_pod(ns, pod_name, uid));
  std::string name = container;
  if (name.empty()) {
    const Json& list = json::array_or_empty(json::find(pod, {"spec", "containers"}));
    if (!list.empty()) name = json::str(list[0], "name");
  }
  const Json& spec = agent::find_container(pod, name);
  if (!spec.is_object()) return Error(Reason::kBadRequest, "container " + name + " is not valid for pod " + pod_name);
  ContainerRef ref;
  ref.pod_uid = json::str(pod, {"metadata", "uid"});
  ref.tty = json::boolean(spec, "tty");
  ref.stdin_open = json::boolean(spec, "stdin");
  ref.log_directory = pods_->log_directory(pod) + "/" + name;
  auto sandboxes = runtime_.list_sandboxes();
  if (auto s = newest_sandbox(sandboxes, ref.pod_uid)) ref.sandbox_id = s->id;
  auto containers = runtime_.pod_containers(ref.pod_uid);
  if (auto c = newest(containers, name)) {
    ref.container_id = c->id;
    ref.running = c->state == runtime::ContainerState::kRunning;
    ref.awaits_start = c->state == runtime::ContainerState::kCreated;
    ref.attempt = c->config.attempt;
  }
  return ref;
}

Result<std::string> Agent::find_sandbox(const std::string& ns, const std::string& pod_name, const std::string& uid) {
  Json pod = TRY(known_pod(ns, pod_name, uid));
  auto sandboxes = runtime_.list_sandboxes();
  auto s = newest_sandbox(sandboxes, json::str(pod, {"metadata", "uid"}));
  if (!s || s->state != runtime::SandboxState::kReady)
    return Error(Reason::kNotFound, "pod \"" + pod_name + "\" has no running sandbox");
  return s->id;
}

KubeletApi::OpenCopy Agent::find_holder(const std::string& ns, const std::string& pod_name) {
  auto pod = known_pod(ns, pod_name, "");
  if (!pod || !holding_container(*pod)) return nullptr;
  return [this, holder = std::move(*pod)](const std::vector<std::string>& command) {
    return storage_->copies().open(
        holder, command, [this] { return pods_->list(); }, runtime_);
  };
}

std::vector<api::ObjectPtr> Agent::copies(const api::Gvr& gvr) const {
  if (gvr != api::kPods) return core_.mirror().copies(gvr);
  std::vector<api::ObjectPtr> out;
  for (const Json& pod : pods_->list()) out.push_back(api::Object::from_json(pod));
  return out;
}

Json Agent::pods() {
  Json items = Json::array();
  for (auto& p : pods_->list()) items.push_back(std::move(p));
  return {{"kind", "PodList"}, {"apiVersion", "v1"}, {"metadata", Json::object()}, {"items", std::move(items)}};
}

std::unique_ptr<Meter> Agent::make_meter() {
  const auto pod = [this](const std::string& ns, const std::string& name) { return known_pod(ns, name, ""); };
  return std::make_unique<Meter>(
      Meter::Parts{options_, runtime_, clock_, pod, [this] { return pods_->list(); },
                   [this](const Reference& reference) { return core_.mirror().lookup(reference); },
                   [this] { return check_housekeeping(); }});
}

Result<Measured> Agent::measure(const std::string& path, const http::Query& query) {
  return meter_->answer(path, query);
}

Status Agent::may_access(const std::string& token, const std::string& verb, const std::string& subresource) {
  return metrics_access_->check(token, subresource, verb);
}

}  // namespace skerry::agent
