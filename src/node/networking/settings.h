// NetworkSettings: the settings of a node's pod network, network policies, DNS server and service proxy.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "kube/layout/layout.h"
#include "lib/base/ip_address.h"
#include "net/loadbalancer/fitness.h"

namespace skerry::agent {

struct NetworkSettings {
  std::string state_dir() const { return layout.agent_dir() + "/network"; }

  app::Layout layout;
  // Each list has one entry for each IP family of the cluster, the primary family first.
  std::vector<IpRange> cluster_cidrs, service_cidrs;
  std::vector<IpAddress> cluster_dns;
  int path_mtu = 0;  // If 0, the MTU is detected.
  bool adds_firewall_rules = true;
  std::string cni_conf_dir;               // If set, CNI plugins provide the pod network whatever the cluster uses.
  std::string proxy_mode, policy_engine;  // Each is "auto", "ebpf" or "nftables".
  std::shared_ptr<balancer::NodeFitness> fitness;  // The node reports to it. Required.
  std::function<void()> request_restart;           // Of the process; pods keep running. Required.
};

}  // namespace skerry::agent
