#include "node/preflight/host_checks.h"

#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>

#include "lib/archive/stream.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/cgroup.h"
#include "lib/os/files.h"
#include "node/preflight/host_probes.h"

namespace skerry::app {
namespace {

// The table. Order: what stops a start first, within each group.
constexpr const char *kKernel = "Kernel", *kGroups = "Control groups", *kNetwork = "Network", *kDisk = "Disk",
                     *kLimits = "Limits and settings";

const std::vector<HostCheck> kChecks = {
    {"privileges", kKernel, true, true, "pods cannot be started", probes::privileges,
     "run Skerry as root, outside of containers or in a privileged one"},
    {"namespaces", kKernel, true, true, "pods cannot be started", probes::namespaces,
     "use a kernel with CONFIG_NAMESPACES, UTS_NS, IPC_NS, PID_NS and NET_NS", "", "NAMESPACES"},
    {"safe paths", kKernel, true, true, "images cannot be unpacked", probes::safe_paths,
     "use Linux 5.6 or newer (openat2)"},
    {"process handles", kKernel, true, true, "pod processes cannot be monitored", probes::process_handles,
     "use Linux 5.3 or newer (pidfd_open)"},
    {"system call filter", kKernel, true, false,
     "containers with the seccomp profile RuntimeDefault or Localhost do not start", probes::system_call_filter,
     "use a kernel with CONFIG_SECCOMP_FILTER", "", "SECCOMP_FILTER"},

    {"control groups", kGroups, true, true, "pods cannot be started", probes::control_groups,
     "mount cgroups: mount -t cgroup2 none /sys/fs/cgroup (systemd and OpenRC do it at boot)"},
    {"memory limits", kGroups, true, false,
     "memory limits of pods are not enforced, and their use of memory is not known", probes::memory_limits,
     "remove cgroup_disable=memory from the kernel's command line, or "
     "add cgroup_enable=memory cgroup_memory=1 to the one line of /boot/firmware/cmdline.txt (Raspberry Pi OS; older: "
     "/boot/cmdline.txt) or to the "
     "kernel's command line in the boot loader, and reboot",
     "", "MEMCG"},
    {"cpu limits", kGroups, true, false, "CPU requests and limits of pods are not enforced", probes::cpu_limits,
     "use a kernel with CONFIG_CGROUP_SCHED and CONFIG_CFS_BANDWIDTH", "", "CFS_BANDWIDTH"},
    {"process limits", kGroups, true, false, "a pod can use up all process IDs", probes::process_limits,
     "use a kernel with CONFIG_CGROUP_PIDS", "", "CGROUP_PIDS"},
    {"device rules", kGroups, true, false, "the kernel does not restrict containers' access to host devices",
     probes::device_rules, "use a kernel with CONFIG_CGROUP_DEVICE and, for cgroup v2, CONFIG_CGROUP_BPF", "",
     "CGROUP_BPF"},

    {"pod links", kNetwork, true, true, "pods have no network", probes::pod_links,
     "use a kernel with CONFIG_VETH and CONFIG_BRIDGE", "veth", "VETH"},
    {"masquerade", kNetwork, true, true, "pods have no network", probes::masquerade,
     "use a kernel with nf_tables, NFT_NAT and NFT_MASQ", "nft_masq", "NF_TABLES"},
    {"own address", kNetwork, true, true, "the node cannot detect its IP address", probes::address,
     "give the machine a default route, or set its address with --node-ip, or node-ip in the configuration file"},
    {"ports", kNetwork, false, true, "neither the API nor the node can be reached", probes::ports,
     "stop the program that uses these ports (ss -ltnp), or choose others: --https-listen-port, --kubelet-port, "
     "--peer-port"},
    {"forwarding", kNetwork, true, false, "pods reach nothing beyond this node", probes::forwarding,
     "sysctl -w net.ipv4.ip_forward=1"},
    {"tunnel", kNetwork, true, false, "pods do not reach pods of other nodes", probes::tunnel,
     "use a kernel with CONFIG_VXLAN", "vxlan", "VXLAN"},
    {"service rules", kNetwork, true, false, "node ports, host ports and external IPs of Services do not work",
     probes::service_rules, "use a kernel with NFT_FIB_IPV4, NFT_NUMGEN, NFT_CT, NFT_REJECT and NFT_REDIR",
     "nft_numgen", "NFT_NUMGEN"},
    {"service addresses by eBPF", kNetwork, true, false,
     "cluster IPs are routed by nftables, which takes more CPU time per connection", probes::service_ebpf,
     "use Linux 5.18 or newer with CONFIG_CGROUP_BPF, and mount cgroup v2", "", "CGROUP_BPF"},
    {"bridge filter", kNetwork, true, false,
     "pods that a network policy isolates do not start, and Service traffic through nftables between pods of this node "
     "has the node's source address",
     probes::bridge_filter, "modprobe br_netfilter", "br_netfilter", "BRIDGE_NETFILTER"},
    {"firewall", kNetwork, true, false, "packets of pods may be dropped", probes::firewall,
     "let the firewall accept the traffic of the pods' bridge, or remove the setting disable-firewall-rules", "", "",
     true},
    {"address ranges", kNetwork, true, false, "parts of the host's network, or pods, are unreachable",
     probes::address_ranges,
     "give that network other addresses, or create the cluster with another cluster-cidr and service-cidr", "", "",
     true},
    {"data path", kNetwork, true, false, "the node is not ready", probes::data_path,
     "run the command above; the node becomes ready by itself", "", "", true},
    {"name servers", kNetwork, true, false, "DNS names outside the cluster do not resolve", probes::name_servers,
     "put a nameserver line into /etc/resolv.conf, or name another file with --resolv-conf", "", "", true},

    {"data directory", kDisk, false, true, "Skerry cannot store any data", probes::data_dir,
     "make it writable, or choose another with --data-dir"},
    {"disk space", kDisk, false, true, "Skerry cannot store any data", probes::disk_space,
     "free disk space, or choose another directory with --data-dir", "", "", true},
    {"executables", kDisk, true, false, "programs in emptyDir, image and local-path volumes cannot be executed",
     probes::executables, "mount the file system of --data-dir without noexec"},
    {"durable disk", kDisk, false, false,
     "acknowledged writes may be lost in a power failure, or overwritten by another machine", probes::data_file_system,
     "put --data-dir on a local file system such as ext4, xfs, btrfs or f2fs"},
    {"overlay", kDisk, true, false,
     "each container gets a full copy of its image, which slows its start and uses disk space", probes::overlay,
     "put --data-dir on a file system that overlayfs supports (ext4, xfs, btrfs, f2fs)", "overlay", "OVERLAY_FS"},
    {"run directory", kDisk, true, false, "after a power failure, stale pod state briefly delays the next start",
     probes::run_dir, "put --run-dir on a tmpfs such as /run"},
    {"shared mounts", kDisk, true, false, "volumes with mountPropagation do not propagate", probes::shared_mounts,
     "mount --make-rshared /"},

    {"clock", kLimits, false, false,
     "pods' tokens expire when the clock is corrected, and registry certificates are rejected as not yet valid",
     probes::clock_sane, "set the clock: timedatectl set-ntp true, or date -s", "", "", true},
    {"randomness", kLimits, false, false, "startup waits until the kernel has gathered enough entropy",
     probes::randomness, "install rng-tools or haveged, or use a newer kernel", "", "", true},
    {"memory", kLimits, false, false, "pods may be killed for lack of memory", probes::memory, "add memory"},
    {"open files", kLimits, false, false, "many pods or many watches fail with \"too many open files\"",
     probes::open_files, "LimitNOFILE=1048576 in the unit; with OpenRC rc_ulimit=\"-n 1048576\""},
    {"file watches", kLimits, true, false,
     "changes in the images directory are detected late; programs in pods fail with \"no space left\"",
     probes::file_watches, "sysctl -w fs.inotify.max_user_instances=512 fs.inotify.max_user_watches=65536"},
    {"process numbers", kLimits, true, false, "many pods fail to start", probes::process_numbers,
     "sysctl -w kernel.pid_max=4194304 kernel.threads-max=126000"},
    {"certificate authorities", kLimits, true, false, "images cannot be pulled from public registries",
     probes::authorities, "install the package ca-certificates"},
    {"node name", kLimits, true, true, "the node cannot register", probes::host_name,
     "give the machine a host name of [a-z0-9.-], or set --node-name"},
};

// 'y', 'm', 'n', or 0 where the kernel does not tell.
char kernel_option(std::string_view name) {
  utsname system{};
  uname(&system);
  std::string text;
  for (const std::string& path : {std::string("/proc/config.gz"), std::string("/boot/config-") + system.release}) {
    const Result<archive::Source> file = archive::open_source(path);
    if (!file) continue;
    text = archive::Portions(path.ends_with(".gz") ? archive::decompressed(*file) : *file).take(4 << 20).value_or("");
    if (!text.empty()) break;
  }
  if (text.empty()) return 0;
  const std::string set = "\nCONFIG_" + std::string(name) + "=";
  size_t at = text.find(set);
  if (at == std::string::npos) return text.find("CONFIG_") == std::string::npos ? 0 : 'n';
  return text[at + set.size()];
}

// What is known of this kernel beats what holds for all.
std::string kernel_remedy(const HostCheck& check) {
  const char have = check.option.empty() ? 0 : kernel_option(check.option);
  if (have == 'n')
    return "this kernel was built without CONFIG_" + std::string(check.option) +
           ": use your distribution's standard kernel";
  if (check.module.empty() || have == 'y') return "";
  utsname system{};
  uname(&system);
  const std::string modules = std::string("/lib/modules/") + system.release;
  if (os::exists("/proc/modules") && !os::exists(modules))
    return "the modules of the running kernel (" + modules + ") are not there: reboot if the kernel was upgraded";
  auto known = os::read_file(modules + "/modules.dep");
  if (known && known->find("/" + std::string(check.module) + ".ko") == std::string::npos)
    return "install the module " + std::string(check.module) + " for " + system.release +
           " (Ubuntu: linux-modules-extra-" +
           (std::string_view(system.release).find("raspi") == std::string_view::npos ? std::string(system.release)
                                                                                     : "raspi") +
           ")";
  std::string out = "modprobe " + std::string(check.module) + ", and for the next boots: echo " +
                    std::string(check.module) + " > /etc/modules-load.d/skerry-" + std::string(check.module) + ".conf";
  return out;
}

// Control groups of checks that were killed half-way.
void remove_leftovers() {
  const std::string mounts = os::read_file("/proc/self/mountinfo").value_or(std::string());
  const os::Cgroups groups("", mounts);
  for (auto& hierarchy : groups.hierarchies())
    for (const std::string& name : os::list_directory(hierarchy.mount_point).value_or(std::vector<std::string>()))
      if (probes::is_abandoned_cgroup(name)) (void)os::Cgroups(name, mounts).remove("");
}

}  // namespace

const std::vector<HostCheck>& host_checks() { return kChecks; }

std::vector<HostFinding> check_host(const HostContext& context) {
  std::vector<HostFinding> out;
  remove_leftovers();
  std::vector<const HostCheck*> checks;
  for (const HostCheck& check : kChecks) checks.push_back(&check);
  checks.insert(checks.end(), context.extra_checks.begin(), context.extra_checks.end());
  for (const HostCheck* row : checks) {
    const HostCheck& check = *row;
    if (check.node_only && !context.with_node) continue;
    Probe probe = check.probe(context);
    HostFinding f{&check, probe.state, std::move(probe.detail), std::move(probe.remedy)};
    // Without rights nothing can be tried: that is no news about the kernel.
    const bool refused = f.detail.find("Operation not permitted") != std::string::npos ||
                         f.detail.find("Permission denied") != std::string::npos;
    if (f.state != HostState::kOk && f.remedy.empty() && refused && geteuid() != 0) f.remedy = "try again as root";
    if (f.state != HostState::kOk && f.remedy.empty()) f.remedy = kernel_remedy(check);
    if (f.state != HostState::kOk && f.remedy.empty()) f.remedy = check.remedy;
    out.push_back(std::move(f));
  }
  return out;
}

void log_findings(const std::vector<HostFinding>& findings) {
  for (auto& f : findings) {
    if (f.state == HostState::kOk) continue;
    std::string line = "this machine: " + summary(f) + "; to fix it: " + f.remedy;
    if (f.stops()) LOG_ERROR("host", line);
    else LOG_WARN("host", line);
  }
}

std::string summary(const HostFinding& f) {
  return std::string(f.check->name) + (f.state == HostState::kMissing ? " missing" : " degraded") + " (" +
         std::string(f.check->without) + ")" + (f.detail.empty() ? "" : ": " + f.detail);
}

}  // namespace skerry::app
