#include "node/kubelet/stats/reports.h"

#include <algorithm>

#include "lib/base/duration.h"

namespace skerry::agent {
namespace {

Json summary_of_counters(const Counters& c, Json summary) {
  const std::string time = format_rfc3339(c.stats.at);
  summary["startTime"] = format_rfc3339(c.started);
  summary["cpu"] = {{"time", time}, {"usageCoreNanoSeconds", c.stats.cpu_usage_ns}};
  if (c.nanocores) summary["cpu"]["usageNanoCores"] = static_cast<int64_t>(c.nanocores->per_second);
  summary["memory"] = {{"time", time},
                       {"usageBytes", c.stats.memory_usage_bytes},
                       {"workingSetBytes", c.stats.memory_working_set_bytes},
                       {"rssBytes", c.stats.memory_rss_bytes}};
  if (const int64_t limit = c.limits.memory_limit_bytes.value_or(0); limit > 0)
    summary["memory"]["availableBytes"] =
        std::max<int64_t>(0, limit - static_cast<int64_t>(c.stats.memory_working_set_bytes));
  return summary;
}

void summarize_traffic(Json& summary, const std::vector<Traffic>& traffic, WallTime at) {
  for (const Traffic& t : traffic) {
    const Json one = {{"name", t.interface},
                      {"rxBytes", t.received.bytes},
                      {"rxErrors", t.received.errors},
                      {"txBytes", t.sent.bytes},
                      {"txErrors", t.sent.errors}};
    Json& network = summary["network"];
    network["time"] = format_rfc3339(at);
    network["interfaces"].push_back(one);
    if (t.interface == "eth0") network.update(one);
  }
}

Json usage_of_counters(const Counters& c) {
  return {{"nanocores", static_cast<int64_t>(c.nanocores->per_second)},
          {"bytes", c.stats.memory_working_set_bytes},
          {"windowMs", c.nanocores->window.count()}};
}

}  // namespace

Json summary_report(const NodeReading& node, const std::string& name) {
  Json machine = summary_of_counters(node, node.storage), pods = Json::array();
  machine["nodeName"] = name;
  summarize_traffic(machine, node.traffic, node.stats.at);
  for (const PodReading& pod : node.pods) {
    Json& one = pods.emplace_back(summary_of_counters(pod, pod.storage));
    one["podRef"] = {{"name", pod.name}, {"namespace", pod.ns}, {"uid", pod.uid}};
    summarize_traffic(one, pod.traffic, pod.stats.at);
    Json& containers = one["containers"] = Json::array();
    for (const auto& c : pod.containers) containers.emplace_back(summary_of_counters(c, c.storage))["name"] = c.name;
  }
  return {{"node", std::move(machine)}, {"pods", std::move(pods)}};
}

Json usage_report(const NodeReading& node) {
  Json report = Json::object();
  if (node.nanocores) report["node"] = usage_of_counters(node);
  for (const PodReading& pod : node.pods)
    if (std::ranges::all_of(pod.containers, [](auto& c) { return c.nanocores.has_value(); }))
      for (const auto& c : pod.containers) report["pods"][pod.uid][c.name] = usage_of_counters(c);
  return report;
}

Json running_pods_report(const std::vector<runtime::SandboxInfo>& sandboxes,
                         const std::vector<runtime::ContainerInfo>& containers) {
  Json pods = Json::array();
  for (const runtime::SandboxInfo& sandbox : sandboxes) {
    if (sandbox.state != runtime::SandboxState::kReady) continue;
    Json running = Json::array();
    for (const runtime::ContainerInfo& c : containers)
      if (c.sandbox_id == sandbox.id && c.state == runtime::ContainerState::kRunning)
        running.push_back({{"name", c.config.name}, {"image", c.config.image_ref}});
    const runtime::SandboxConfig& pod = sandbox.config;
    pods.push_back({{"metadata", {{"name", pod.pod_name}, {"namespace", pod.pod_namespace}, {"uid", pod.pod_uid}}},
                    {"spec", {{"containers", std::move(running)}}}});
  }
  return {{"kind", "PodList"}, {"apiVersion", "v1"}, {"metadata", Json::object()}, {"items", std::move(pods)}};
}

Json configuration_report(const AgentOptions& o) {
  Json config = {{"apiVersion", "kubelet.config.k8s.io/v1beta1"},
                 {"kind", "KubeletConfiguration"},
                 {"port", o.kubelet_port},
                 {"readOnlyPort", 0},
                 {"authentication", {{"anonymous", {{"enabled", false}}}, {"webhook", {{"enabled", true}}}}},
                 {"authorization", {{"mode", "Webhook"}}},
                 {"cgroupDriver", "cgroupfs"},
                 {"clusterDNS", o.cluster_dns},
                 {"clusterDomain", o.cluster_domain},
                 {"resolvConf", o.resolv_conf},
                 {"maxPods", o.max_pods},
                 {"staticPodPath", o.static_pod_dir},
                 {"nodeStatusUpdateFrequency", format_duration(o.node_status_period)},
                 {"imageGCHighThresholdPercent", o.image_gc_high_percent},
                 {"imageGCLowThresholdPercent", o.image_gc_low_percent},
                 {"allowedUnsafeSysctls", o.allowed_unsafe_sysctls},
                 {"seccompDefault", o.seccomp_default},
                 {"podLogsDir", o.log_dir + "/pods"},
                 {"containerLogMaxSize", std::to_string(o.container_log_max_bytes)},
                 {"containerLogMaxFiles", o.container_log_max_files}};
  return {{"kubeletconfig", std::move(config)}};
}

}  // namespace skerry::agent
