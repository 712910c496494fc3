#include "node/pods/pod_sync.h"

#include <algorithm>
#include <utility>

#include "lib/base/strings.h"

namespace skerry::agent {
namespace {

Json last_reported_status(const PodRecord::Snapshot& record, Outbox& outbox, const Json& pod) {
  if (const Bytes reported = record.status ? record.status : outbox.unsent(record.pod->meta().uid))
    if (auto status = json::parse_json(*reported)) return std::move(*status);
  return json::object_or_empty(json::find(pod, "status"));
}

std::string container_field_path(const Json& pod, const std::string& name) {
  std::string list = "containers";
  for (const char* other : {"initContainers", "ephemeralContainers"})
    for (const Json& container : json::array_or_empty(json::find(pod, {"spec", other})))
      if (json::str(container, "name") == name) list = other;
  return "spec." + list + "{" + name + "}";
}

}  // namespace

PodSync::PodSync(const PodDependencies& dependencies, const NodeRoom& node_capacity, const PodRecord::Snapshot& record)
    : deps(dependencies),
      capacity(node_capacity),
      object(record.pod),
      pod(object->json()),
      old_status(last_reported_status(record, deps.outbox, pod)),
      model(model_of(pod)),
      deleting(object->meta().deleting),
      removed(record.removed),
      facts{.pod_ip = "",
            .pod_ips = {},
            .host_ip = join(deps.options.node_ip.all(), ","),
            .node_name = deps.options.node_name,
            .node_cpu_milli = capacity.cpu_milli,
            .node_memory_bytes = capacity.memory_bytes,
            .node_ephemeral_bytes = capacity.ephemeral_bytes} {}

std::string PodSync::log_directory() const { return pod_log_directory(deps.options, pod); }

std::string PodSync::log_link(const std::string& container, const std::string& id) const {
  return deps.options.log_dir + "/containers/" + model.name + "_" + model.ns + "_" + container + "-" + id + ".log";
}

void PodSync::record_event(std::string_view type, std::string_view reason, const std::string& message,
                           const std::string& container) const {
  record_pod_event(deps.events, pod, type, reason, message, container);
}

void PodSync::requeue_after(milliseconds delay) {
  delay = std::max(delay, milliseconds(1));  // To the queue, zero means never.
  if (!requeue || delay < *requeue) requeue = delay;
}

void PodSync::set_pod_ips(std::vector<std::string> ips) {
  facts.pod_ip = ips.empty() ? "" : ips.front();
  facts.pod_ips = std::move(ips);
}

void record_pod_event(client::EventRecorder& events, const Json& pod, std::string_view type, std::string_view reason,
                      const std::string& message, const std::string& container) {
  const client::ObjectReference about{.api_version = "v1",
                                      .kind = "Pod",
                                      .ns = json::str(pod, {"metadata", "namespace"}),
                                      .name = json::str(pod, {"metadata", "name"}),
                                      .uid = json::str(pod, {"metadata", "uid"}),
                                      .resource_version = json::str(pod, {"metadata", "resourceVersion"}),
                                      .field_path = container.empty() ? "" : container_field_path(pod, container)};
  events.record(about, type, reason, message);
}

std::string pod_log_directory(const AgentOptions& options, const Json& pod) {
  return options.log_dir + "/pods/" + json::str(pod, {"metadata", "namespace"}) + "_" +
         json::str(pod, {"metadata", "name"}) + "_" + json::str(pod, {"metadata", "uid"});
}

bool has_containers_in_sandbox(const PodSync& sync) {
  return std::ranges::count(sync.seen.containers, sync.seen.sandbox->id, &runtime::ContainerInfo::sandbox_id) > 0;
}

}  // namespace skerry::agent
