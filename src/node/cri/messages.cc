#include "node/cri/messages.h"

#include "lib/base/strings.h"
#include "node/runtime/state_json.h"

namespace skerry::cri {
namespace {

using runtime::to_ns;

Json with_pod_labels(Json labels, const runtime::SandboxConfig& sandbox) {
  labels["io.kubernetes.pod.name"] = sandbox.pod_name;
  labels["io.kubernetes.pod.namespace"] = sandbox.pod_namespace;
  labels["io.kubernetes.pod.uid"] = sandbox.pod_uid;
  return labels;
}

bool matches(const Json& item, const Json& filter) {
  for (const char* key : {"id", "sandbox"})
    if (!json::str(item, key).starts_with(json::str(filter, key))) return false;
  for (const auto& label : json::object_or_empty(json::find(filter, "labels")).items())
    if (json::find(item, {"labels", label.key()}) != label.value()) return false;
  return !filter.contains("state") || json::integer(filter, {"state", "value"}) == json::integer(item, "state");
}

}  // namespace

// The runtime's enums have the CRI's values.
Json describe(const runtime::SandboxInfo& sandbox, const Json& pod) {
  const runtime::SandboxConfig& config = sandbox.config;
  Json out = {{"id", sandbox.id},
              {"state", static_cast<int>(sandbox.state)},
              {"created", to_ns(sandbox.created_at)},
              {"handler", config.handler},
              {"labels", with_pod_labels(json::find(pod, {"metadata", "labels"}), config)},
              {"annotations", json::object_or_empty(json::find(pod, {"metadata", "annotations"}))}};
  out["metadata"] = {{"name", config.pod_name},
                     {"uid", config.pod_uid},
                     {"namespace", config.pod_namespace},
                     {"attempt", config.attempt}};
  out["network"]["ip"] = sandbox.ip;
  if (sandbox.ips.size() > 1) out["network"]["more"][0]["ip"] = sandbox.ips[1];
  out["info"]["netNamespacePath"] = sandbox.netns_path;
  return out;
}

Json describe(const runtime::ContainerInfo& container, const runtime::SandboxConfig& sandbox) {
  const runtime::ContainerConfig& config = container.config;
  Json out = {{"id", container.id},
              {"sandbox", container.sandbox_id},
              {"state", static_cast<int>(container.state)},
              {"created", to_ns(container.created_at)},
              {"started", to_ns(container.started_at)},
              {"finished", to_ns(container.finished_at)},
              {"exitCode", container.exit_code},
              {"reason", container.reason},
              {"message", container.message},
              {"imageRef", container.image_id.empty() ? config.image_name : container.image_id},
              {"imageId", config.image_ref},
              {"logPath", sandbox.log_directory + "/" + config.log_path},
              {"labels", with_pod_labels({{"io.kubernetes.container.name", config.name}}, sandbox)}};
  out["metadata"] = {{"name", config.name}, {"attempt", config.attempt}};
  out["image"] = {{"image", config.image_name}, {"given", config.image_name}};
  for (const runtime::Mount& mount : config.mounts)
    out["mounts"].push_back({{"containerPath", mount.container_path},
                             {"hostPath", mount.host_path},
                             {"readOnly", mount.read_only},
                             {"propagation", static_cast<int>(mount.propagation)}});
  out["info"] = {{"sandboxID", container.sandbox_id},
                 {"pid", container.state == runtime::ContainerState::kRunning ? container.pid : 0}};
  return out;
}

Json describe(const runtime::ImageInfo& image) {
  Json out = {{"id", image.id},
              {"tags", image.repo_tags},
              {"digests", image.repo_digests},
              {"size", image.size_bytes},
              {"pinned", image.pinned}};
  if (image.uid) out["uid"]["value"] = *image.uid;
  else out["user"] = image.user;
  return out;
}

Json describe(const runtime::Stats& stats, const Json& container) {
  Json out;
  out["attributes"] = container;
  out["cpu"]["time"] = to_ns(stats.at);
  out["cpu"]["nanoseconds"]["value"] = stats.cpu_usage_ns;
  out["memory"]["time"] = to_ns(stats.at);
  out["memory"]["workingSet"]["value"] = stats.memory_working_set_bytes;
  out["memory"]["usage"]["value"] = stats.memory_usage_bytes;
  out["memory"]["rss"]["value"] = stats.memory_rss_bytes;
  return out;
}

Json filtered(const Json& items, const Json& filter) {
  Json found = Json::array();
  for (const Json& item : items)
    if (matches(item, filter)) found.push_back(item);
  return found;
}

Result<Json> find_by_id(const Json& items, const std::string& id) {
  const Json found = filtered(items, {{"id", id}});
  if (found.empty() || id.empty()) return Error(Reason::kNotFound, "the ID " + in_quotes(id) + " was not found");
  if (found.size() > 1) return Error(Reason::kBadRequest, "the ID " + in_quotes(id) + " is ambiguous");
  return found[0];
}

}  // namespace skerry::cri
