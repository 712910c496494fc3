// Agent: what the kubelet's endpoint asks.
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "agent/agent.h"
#include "base/disk_info.h"
#include "base/strings.h"
#include "os/files.h"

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

Json cpu_json(const runtime::Stats& s) {
  return {{"time", format_rfc3339(s.at)}, {"usageCoreNanoSeconds", s.cpu_usage_ns}};
}
Json memory_json(const runtime::Stats& s) {
  return {{"time", format_rfc3339(s.at)},
          {"usageBytes", s.memory_usage_bytes},
          {"workingSetBytes", s.memory_working_set_bytes},
          {"rssBytes", s.memory_rss_bytes}};
}

// What all processors of the machine have worked since it started.
std::optional<std::string> processor_seconds() {
  const auto text = os::read_file("/proc/stat", 65536);
  if (!text || !text->starts_with("cpu ")) return std::nullopt;
  const auto words = split(std::string_view(*text).substr(0, text->find('\n')), ' ');
  uint64_t ticks = 0;
  size_t column = 0;  // user nice system idle iowait irq softirq steal
  for (size_t i = 1; i < words.size(); ++i) {
    if (words[i].empty()) continue;
    if (column < 8 && column != 3 && column != 4) ticks += static_cast<uint64_t>(parse_int(words[i]).value_or(0));
    ++column;
  }
  char out[64];
  std::snprintf(out, sizeof out, "%.2f", static_cast<double>(ticks) / static_cast<double>(sysconf(_SC_CLK_TCK)));
  return out;
}

}  // namespace

Result<Json> Agent::known_pod(const std::string& ns, const std::string& pod, const std::string& uid) const {
  auto found = pods_->find(ns, offline_runs_->name_here(ns, pod));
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

std::vector<api::ObjectPtr> Agent::copies(const api::Gvr& gvr) const {
  if (gvr != api::kPods) return mirror_->copies(gvr);
  std::vector<api::ObjectPtr> out;
  for (const Json& pod : pods_->list()) out.push_back(api::Object::from_json(pod));
  return out;
}

Json Agent::pods() {
  Json items = Json::array();
  for (auto& p : pods_->list()) items.push_back(std::move(p));
  return {{"kind", "PodList"}, {"apiVersion", "v1"}, {"metadata", Json::object()}, {"items", std::move(items)}};
}

Json Agent::stats_summary() {
  const auto memory = os::memory_info();
  Json node = {{"nodeName", options_.node_name},
               {"memory",
                {{"time", format_rfc3339(clock_.now())},
                 {"availableBytes", memory.available},
                 {"workingSetBytes", memory.total - memory.available}}}};
  if (auto disk = disk_info(options_.data_dir))
    node["fs"] = {{"time", format_rfc3339(clock_.now())},
                  {"availableBytes", disk->available},
                  {"capacityBytes", disk->total},
                  {"usedBytes", disk->total - disk->available},
                  {"inodes", disk->inodes},
                  {"inodesFree", disk->inodes_free}};
  Json list = Json::array();
  auto sandboxes = runtime_.list_sandboxes();
  for (auto& s : sandboxes) {
    if (s.state != runtime::SandboxState::kReady) continue;
    Json pod = {
        {"podRef", {{"name", s.config.pod_name}, {"namespace", s.config.pod_namespace}, {"uid", s.config.pod_uid}}},
        {"startTime", format_rfc3339(s.created_at)},
        {"containers", Json::array()}};
    if (auto st = runtime_.pod_stats(s.id)) {
      pod["cpu"] = cpu_json(*st);
      pod["memory"] = memory_json(*st);
    }
    for (auto& c : runtime_.pod_containers(s.config.pod_uid)) {
      if (c.state != runtime::ContainerState::kRunning) continue;
      Json one = {{"name", c.config.name}, {"startTime", format_rfc3339(c.started_at)}};
      if (auto st = runtime_.container_stats(c.id)) {
        one["cpu"] = cpu_json(*st);
        one["memory"] = memory_json(*st);
      }
      pod["containers"].push_back(std::move(one));
    }
    list.push_back(std::move(pod));
  }
  return {{"node", std::move(node)}, {"pods", std::move(list)}};
}

Status Agent::may_read(const std::string& token, const std::string& what) {
  return metrics_access_->check(token, what);
}

std::string Agent::resource_metrics() {
  const auto node_memory = os::memory_info();
  std::string node = "# TYPE node_memory_working_set_bytes gauge\nnode_memory_working_set_bytes " +
                     std::to_string(node_memory.total - node_memory.available) + "\n";
  if (const auto seconds = processor_seconds())
    node += "# TYPE node_cpu_usage_seconds_total counter\nnode_cpu_usage_seconds_total " + *seconds + "\n";
  std::string started = "# TYPE container_start_time_seconds gauge\n";
  std::string cpu = "# TYPE container_cpu_usage_seconds_total counter\n",
              memory = "# TYPE container_memory_working_set_bytes gauge\n";
  std::string pod_cpu = "# TYPE pod_cpu_usage_seconds_total counter\n",
              pod_memory = "# TYPE pod_memory_working_set_bytes gauge\n";
  auto number = [](uint64_t ns) {
    char text[64];
    std::snprintf(text, sizeof text, "%llu.%09llu", static_cast<unsigned long long>(ns / 1000000000),
                  static_cast<unsigned long long>(ns % 1000000000));
    return std::string(text);
  };
  for (auto& s : runtime_.list_sandboxes()) {
    if (s.state != runtime::SandboxState::kReady) continue;
    const std::string pod = "namespace=\"" + s.config.pod_namespace + "\",pod=\"" + s.config.pod_name + "\"";
    if (auto st = runtime_.pod_stats(s.id)) {
      pod_cpu += "pod_cpu_usage_seconds_total{" + pod + "} " + number(st->cpu_usage_ns) + "\n";
      pod_memory += "pod_memory_working_set_bytes{" + pod + "} " + std::to_string(st->memory_working_set_bytes) + "\n";
    }
    for (auto& c : runtime_.pod_containers(s.config.pod_uid)) {
      if (c.state != runtime::ContainerState::kRunning) continue;
      auto st = runtime_.container_stats(c.id);
      if (!st) continue;
      const std::string who = "container=\"" + c.config.name + "\"," + pod;
      cpu += "container_cpu_usage_seconds_total{" + who + "} " + number(st->cpu_usage_ns) + "\n";
      started += "container_start_time_seconds{" + who + "} " +
                 std::to_string(std::chrono::duration_cast<seconds>(c.started_at.time_since_epoch()).count()) + "\n";
      memory +=
          "container_memory_working_set_bytes{" + who + "} " + std::to_string(st->memory_working_set_bytes) + "\n";
    }
  }
  return node + cpu + memory + started + pod_cpu + pod_memory;
}

}  // namespace skerry::agent
