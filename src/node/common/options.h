// AgentOptions: what the agent is told by whoever starts it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "kube/api/version.h"
#include "lib/base/guarded.h"
#include "lib/base/ip_address.h"
#include "lib/base/uplink_allowance.h"
#include "lib/json/json.h"
#include "node/common/thresholds.h"

namespace skerry::agent {

class NodeMetrics;
class UplinkAccount;

std::shared_ptr<NodeMetrics> make_node_metrics();  // stats/node_metrics.cc

// The node's address, or one of each family with a comma, which may change while it runs. Copies are the same one.
// Thread-safe.
class NodeAddress {
 public:
  NodeAddress(std::string ip = "") : ip_(std::make_shared<Guarded<std::string>>(std::move(ip))) {}
  std::string get() const { return all()[0]; }  // the primary
  std::vector<std::string> all() const {
    const std::string both = *ip_->lock();
    const size_t comma = both.find(',');
    if (comma == std::string::npos) return {both};
    return {both.substr(0, comma), both.substr(comma + 1)};
  }
  void set(std::string ip) const { *ip_->lock() = std::move(ip); }

 private:
  std::shared_ptr<Guarded<std::string>> ip_;
};

struct AgentOptions {
  std::string node_name;
  NodeAddress node_ip;  // InternalIP; pods with hostNetwork have it too
  std::vector<std::string> external_ips;
  std::string hostname;
  std::string data_dir;               // <data-dir>/agent: mirror.db, pods/, seccomp/ (created, 0700)
  std::string run_dir;                // It is empty after a boot.
  std::string log_dir = "/var/log";   // pods/ and containers/ stand there
  std::string kubelet_dir;            // where plugins look for their node (plugins.h); empty: there are none
  std::string root_cgroup;            // Of the runtime; empty if it has none.
  std::string static_pod_dir;         // empty: none
  std::vector<std::string> cdi_dirs;  // with specifications of devices; the last wins
  std::string instance;
  bool has_conventional_names = false;  // For the interfaces and tmpfs mounts of pods, as with kubelet.
  std::vector<IpRange> cluster_ranges;  // Of pods and Services.
  std::vector<std::string> cni_bin_dirs{"/opt/cni/bin", "/usr/lib/cni"};
  std::vector<std::string> cluster_dns;
  std::string cluster_domain = "cluster.local";
  std::string resolv_conf = "/etc/resolv.conf";         // what pods with dnsPolicy Default get
  std::chrono::milliseconds node_status_period{10000};  // how often the node renews its Lease itself
  // The cheaper way (kube/api/heartbeat.h), which says when the next one is due. Null: there is none.
  std::function<Result<std::chrono::milliseconds>()> beat;
  int64_t max_pods = 110;
  uint16_t kubelet_port = 10250;
  std::map<std::string, std::string> node_labels;  // beside Kubernetes' own; the control plane's role comes in here
  std::map<std::string, std::string> node_annotations;
  std::vector<Json> register_taints;
  Reserved reserved;
  std::vector<Threshold> thresholds;
  std::chrono::milliseconds eviction_period{10000}, pressure_transition{300000}, shutdown_grace{30000};
  int64_t eviction_max_grace_s = 30;  // for soft thresholds
  int64_t pod_max_pids = 0;           // 0: any number
  bool limited_swap = false;
  std::string kubelet_version = std::string(api::kKubernetesVersion);
  std::string runtime_version = "skerry://0.1.0";
  int image_gc_high_percent = 85, image_gc_low_percent = 80;
  std::vector<std::string> allowed_unsafe_sysctls;  // names and patterns, see sysctls.h
  bool seccomp_default = true;                      // the runtime's profile for containers that ask for none
  int64_t container_log_max_bytes = 10 << 20;
  int container_log_max_files = 5;
  UplinkAllowance uplink_allowance;               // for what is large and can wait
  std::shared_ptr<UplinkAccount> uplink_account;  // who answers there; null: the link is not metered
  // Network policies, which the agent binds to its NetworkProvider. If they are null, every pod may start.
  std::function<Result<bool>(const Json& pod, const std::vector<std::string>& addresses)> admit_to_network;
  std::function<void(const std::string& pod_uid)> left_network;
  std::shared_ptr<NodeMetrics> metrics = make_node_metrics();  // Never null.
};

}  // namespace skerry::agent
