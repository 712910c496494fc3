// Reports in Prometheus' text format.
#include <set>

#include "kube/api/object.h"
#include "lib/base/exposition.h"
#include "node/kubelet/stats/reports.h"
#include "node/sync/uplink/account.h"

namespace skerry::agent {
namespace {

double processor_seconds(const Counters& c) { return static_cast<double>(c.stats.cpu_usage_ns) / 1e9; }
int64_t series_time_s(WallTime time) { return std::chrono::floor<seconds>(time).time_since_epoch().count(); }

void add_resource_series(Exposition& out, const std::string& of, const api::Labels& labels, const Counters& c) {
  out.add(of + "_cpu_usage_seconds_total", labels, processor_seconds(c));
  out.add(of + "_memory_working_set_bytes", labels, c.stats.memory_working_set_bytes);
}

void add_detail_series(Exposition& out, api::Labels labels, const os::CgroupDetails& details) {
  if (details.cache_bytes) out.add("container_memory_cache", labels, *details.cache_bytes);
  if (details.swap_bytes) out.add("container_memory_swap", labels, *details.swap_bytes);
  labels.emplace_back("device", "");
  for (const os::DeviceIo& io : details.io) {
    labels.back().second = io.device;
    out.add("container_fs_reads_total", labels, io.reads);
    out.add("container_fs_reads_bytes_total", labels, io.read_bytes);
    out.add("container_fs_writes_total", labels, io.writes);
    out.add("container_fs_writes_bytes_total", labels, io.written_bytes);
  }
}

void add_group_series(Exposition& out, api::Labels labels, const Counters& c) {
  add_detail_series(out, labels, c.details);
  out.add("container_memory_working_set_bytes", labels, c.stats.memory_working_set_bytes);
  out.add("container_memory_usage_bytes", labels, c.stats.memory_usage_bytes);
  out.add("container_memory_rss", labels, c.stats.memory_rss_bytes);
  out.add("container_start_time_seconds", labels, series_time_s(c.started));
  out.add("container_last_seen", labels, series_time_s(c.stats.at));
  out.add("container_spec_memory_limit_bytes", labels, c.limits.memory_limit_bytes.value_or(0));
  out.add("container_spec_cpu_period", labels, c.limits.cpu_period_us);
  if (c.limits.cpu_shares) out.add("container_spec_cpu_shares", labels, *c.limits.cpu_shares);
  if (c.limits.cpu_quota_us > 0) out.add("container_spec_cpu_quota", labels, *c.limits.cpu_quota_us);
  if (c.stats.cpu_periods > 0) {
    out.add("container_cpu_cfs_periods_total", labels, c.stats.cpu_periods);
    out.add("container_cpu_cfs_throttled_periods_total", labels, c.stats.cpu_throttled_periods);
  }
  labels.emplace_back("cpu", "total");
  out.add("container_cpu_usage_seconds_total", labels, processor_seconds(c));
}

void add_traffic_series(Exposition& out, api::Labels labels, const std::vector<Traffic>& traffic) {
  const auto add = [&](const std::string& prefix, const Traffic::OneWay& way) {
    out.add(prefix + "_bytes_total", labels, way.bytes);
    out.add(prefix + "_packets_total", labels, way.packets);
    out.add(prefix + "_errors_total", labels, way.errors);
    out.add(prefix + "_packets_dropped_total", labels, way.dropped);
  };
  labels.emplace_back("interface", "");
  for (const Traffic& t : traffic) {
    labels.back().second = t.interface;
    add("container_network_receive", t.received);
    add("container_network_transmit", t.sent);
  }
}

void add_claim_series(Exposition& out, const NodeReading& node) {
  static constexpr std::pair<const char*, const char*> kFigures[] = {
      {"available_bytes", "availableBytes"}, {"capacity_bytes", "capacityBytes"},
      {"used_bytes", "usedBytes"},           {"inodes", "inodes"},
      {"inodes_free", "inodesFree"},         {"inodes_used", "inodesUsed"}};
  std::set<api::Labels> told;  // pods may share a claim
  for (const PodReading& pod : node.pods)
    for (const Json& volume : json::list_of(pod.storage, "volume")) {
      const std::string claim = json::str(volume, {"pvcRef", "name"});
      const api::Labels labels = {{"namespace", pod.ns}, {"persistentvolumeclaim", claim}};
      if (claim.empty() || !told.insert(labels).second) continue;
      for (auto [series, member] : kFigures)
        out.add(std::string("kubelet_volume_stats_") + series, labels, json::integer(volume, member));
    }
}

}  // namespace

std::string resource_series(const NodeReading& node) {
  Exposition out;
  add_resource_series(out, "node", {}, node);
  for (const PodReading& pod : node.pods) {
    add_resource_series(out, "pod", {{"namespace", pod.ns}, {"pod", pod.name}}, pod);
    for (const auto& c : pod.containers) {
      const api::Labels labels = {{"container", c.name}, {"namespace", pod.ns}, {"pod", pod.name}};
      add_resource_series(out, "container", labels, c);
      out.add("container_start_time_seconds", labels, series_time_s(c.started));
    }
  }
  return out.text();
}

std::string cadvisor_series(const NodeReading& node, unsigned processors) {
  Exposition out;
  out.add("machine_cpu_cores", {}, processors);
  out.add("machine_memory_bytes", {}, node.limits.memory_limit_bytes.value_or(0));
  add_group_series(out, {{"id", "/"}}, node);
  add_traffic_series(out, {{"id", "/"}}, node.traffic);
  for (const PodReading& pod : node.pods) {
    const api::Labels labels = {{"id", pod.group}, {"namespace", pod.ns}, {"pod", pod.name}};
    add_group_series(out, labels, pod);
    add_traffic_series(out, labels, pod.traffic);
    for (const auto& c : pod.containers)
      add_group_series(out,
                       {{"container", c.name},
                        {"id", pod.group + "/" + c.id},
                        {"image", c.image},
                        {"name", c.id},
                        {"namespace", pod.ns},
                        {"pod", pod.name}},
                       c);
  }
  return out.text();
}

void write_kubelet_gauges(Exposition& out, const NodeReading& node, const AgentOptions& options) {
  size_t containers = 0;
  for (const PodReading& pod : node.pods) containers += pod.containers.size();
  out.add("kubernetes_build_info", {{"git_version", options.kubelet_version}}, 1);
  out.add("kubelet_node_name", {{"node", options.node_name}}, 1);
  out.add("kubelet_running_pods", {}, node.pods.size());
  out.add("kubelet_running_containers", {{"container_state", "running"}}, containers);
  add_claim_series(out, node);
  if (UplinkAccount* account = options.uplink_account.get(); account != nullptr && account->terms().budget) {
    out.add("skerry_uplink_used_bytes", {}, account->used());
    out.add("skerry_uplink_budget_bytes", {}, account->terms().budget->bytes);
  }
}

}  // namespace skerry::agent
