#include "node/kubelet/stats/reading.h"

#include <unistd.h>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/sysinfo.h"

namespace skerry::agent {
namespace {

std::vector<uint64_t> counts_in(std::string_view line, size_t wanted) {
  std::vector<uint64_t> counts;
  for (std::string_view word : split(line, ' '))
    if (auto count = parse_int(word)) counts.push_back(static_cast<uint64_t>(*count));
  counts.resize(wanted);
  return counts;
}

std::string kernel_text(const std::string& path) { return os::read_file(path, 1 << 20).value_or(""); }

void read_machine_counters(Counters& machine, WallTime now) {
  const std::string stat = kernel_text("/proc/stat");
  for (std::string_view line : split(stat, '\n')) {
    if (line.starts_with("btime ")) machine.started = WallTime(seconds(counts_in(line, 1)[0]));
    if (!line.starts_with("cpu ")) continue;
    const auto ticks = counts_in(line, 7);  // user nice system idle iowait irq softirq
    machine.stats.cpu_usage_ns = (ticks[0] + ticks[1] + ticks[2] + ticks[5] + ticks[6]) *
                                 static_cast<uint64_t>(1'000'000'000 / sysconf(_SC_CLK_TCK));
  }
  const os::MemoryInfo memory = os::memory_info();
  machine.limits.memory_limit_bytes = static_cast<int64_t>(memory.total);
  machine.stats.memory_working_set_bytes = memory.total - memory.available;
  const std::string details = kernel_text("/proc/meminfo");
  for (std::string_view line : split(details, '\n')) {
    if (line.starts_with("MemFree:")) machine.stats.memory_usage_bytes = memory.total - counts_in(line, 1)[0] * 1024;
    if (line.starts_with("AnonPages:")) machine.stats.memory_rss_bytes = counts_in(line, 1)[0] * 1024;
  }
  machine.stats.at = now;
}

std::vector<ContainerReading> read_container_counters(runtime::Runtime& runtime, const std::string& pod_uid) {
  std::vector<ContainerReading> all;
  for (const auto& info : runtime.pod_containers(pod_uid)) {
    if (info.state != runtime::ContainerState::kRunning) continue;
    if (const auto stats = runtime.container_stats(info.id))
      all.push_back({{info.id, info.started_at, *stats, info.config.resources, {}},
                     info.config.name,
                     info.config.image_name,
                     info.pid});
  }
  return all;
}

}  // namespace

NodeReading read_counters(runtime::Runtime& runtime, WallTime now) {
  NodeReading node;
  read_machine_counters(node, now);
  for (const auto& sandbox : runtime.list_sandboxes()) {
    if (sandbox.state != runtime::SandboxState::kReady) continue;
    const runtime::SandboxConfig& c = sandbox.config;
    if (const auto stats = runtime.pod_stats(sandbox.id))
      node.pods.push_back({{sandbox.id, sandbox.created_at, *stats, c.pod_resources, {}},
                           c.pod_namespace,
                           c.pod_name,
                           c.pod_uid,
                           "/kubepods/" + c.cgroup_parent,
                           c.host_network,
                           read_container_counters(runtime, c.pod_uid),
                           {}});
  }
  return node;
}

void read_traffic(NodeReading& node) {
  node.traffic = parse_traffic(kernel_text("/proc/net/dev"));
  std::erase_if(node.traffic, [](const Traffic& t) {
    return !os::exists("/sys/class/net/" + t.interface + "/device");
  });  // virtual ones
  for (PodReading& pod : node.pods)
    if (!pod.host_network && !pod.containers.empty())
      pod.traffic = parse_traffic(kernel_text("/proc/" + std::to_string(pod.containers[0].pid) + "/net/dev"));
}

void read_details(NodeReading& node, const std::string& root_cgroup) {
  if (root_cgroup.empty()) return;
  const auto cgroups = os::Cgroups::detect(root_cgroup);
  if (!cgroups) return;
  for (PodReading& pod : node.pods) {
    const std::string group = pod.group.substr(1);
    pod.details = os::read_cgroup_details(*cgroups, group);
    for (ContainerReading& c : pod.containers) c.details = os::read_cgroup_details(*cgroups, group + "/" + c.id);
  }
}

std::vector<Traffic> parse_traffic(std::string_view text) {
  std::vector<Traffic> all;
  for (std::string_view line : split(text, '\n')) {
    const size_t colon = line.find(':');
    const std::string_view name = trim(line.substr(0, colon));
    if (colon == std::string_view::npos || name == "lo" || !is_label_value(name)) continue;
    const auto n = counts_in(line.substr(colon + 1), 12);
    all.push_back({std::string(name), {n[0], n[1], n[2], n[3]}, {n[8], n[9], n[10], n[11]}});
  }
  return all;
}

}  // namespace skerry::agent
