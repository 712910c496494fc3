// NodeProcess: starts the node's DNS server and service proxy, and retries until both run.
#include <netinet/in.h>

#include <algorithm>
#include <future>
#include <utility>

#include "app/node/lifecycle.h"
#include "app/node/node.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/cgroup.h"
#include "lib/os/files.h"
#include "net/podnet/links.h"

namespace skerry::app {
namespace {

constexpr seconds kDnsPatience{5}, kFirstServiceRetry{1}, kLongestServiceRetry{30};

std::string cgroup2_mount(const std::string& root) {
  auto cgroups = os::Cgroups::detect(root);
  if (cgroups)
    for (auto& h : cgroups->hierarchies())
      if (h.name.empty()) return h.mount_point;
  return "";
}

}  // namespace

// The bridge's addresses, `primary` first: it has the first one of each of the node's ranges.
std::vector<IpAddress> NodeProcess::bridge_addresses(const std::string& primary) const {
  auto all = parse_per_family<IpAddress>(primary).value_or(std::vector<IpAddress>());
  if (const api::ObjectPtr node = agent_->source(api::kNodes).get(config_.name))
    for (const std::string& text : json::strings(json::find(node->json(), {"spec", "podCIDRs"})))
      if (const auto range = IpRange::parse(text);
          range && !of_family(all, range->address) && of_family(config_.identity.cluster.cluster_cidrs, range->address))
        all.push_back(range->first().plus(1));
  return all;
}

// The cluster's DNS address leads to the node's own server.
std::vector<proxy::Frontend> NodeProcess::dns_frontends(const std::vector<IpAddress>& bridge, uint16_t port) const {
  std::vector<proxy::Frontend> all;
  for (const IpAddress& vip : config_.identity.cluster.cluster_dns)
    for (int protocol : {IPPROTO_UDP, IPPROTO_TCP}) {
      const IpAddress* ip = of_family(bridge, vip);
      if (ip == nullptr) continue;
      proxy::Frontend f;
      f.ip = vip;
      f.port = 53;
      f.protocol = static_cast<uint8_t>(protocol);
      f.backends = {{*ip, port}};
      all.push_back(f);
    }
  return all;
}

Result<uint16_t> NodeProcess::start_dns(const std::vector<IpAddress>& bridge) {
  dns::ProcessOptions dns;
  dns.lock_file = layout_.dns_file();
  dns.domain = config_.identity.cluster.cluster_domain;
  dns.listen = join(texts_of(bridge), ",");
  dns.resolv_conf = resolv_conf(options_);
  dns.not_these = dns.cluster_addresses = texts_of(config_.identity.cluster.cluster_dns);
  for (const IpAddress& ip : bridge) dns.not_these.push_back(ip.str());
  if (auto cgroups = os::Cgroups::detect(runtime::root_cgroup(layout_.runtime_instance())))
    dns.procs_files = cgroups->procs_files("shims");
  return dns_->start(std::move(dns));
}

Result<std::unique_ptr<proxy::Proxy>> NodeProcess::make_proxy() {
  proxy::ProxyOptions proxy;
  proxy.node = config_.name;
  proxy.instance = layout_.instance;
  proxy.cluster_cidrs = config_.identity.cluster.cluster_cidrs;
  proxy.service_cidrs = config_.identity.cluster.service_cidrs;
  proxy.cgroup_root = cgroup2_mount(runtime::root_cgroup(layout_.runtime_instance()));
  proxy.pin_dir = layout_.pin_dir();
  proxy.mode = options_.text("service-proxy");
  proxy.may_reach = [this](const IpAddress& client, const proxy::Backend& to) {
    return enforcer_->lets_in(client, to.ip, to.port);
  };
  proxy.state_dir = layout_.agent_dir() + "/network";
  proxy.own_services = {"kube-system/kube-dns"};
  return proxy::Proxy::create(proxy, agent_->source(api::kServices), agent_->source(api::kEndpointSlices), executor_);
}

// With mutex_ held. Starts whichever of the two does not run yet. One that has started runs on if the other fails.
Status NodeProcess::start_services(network::PodNetwork& network, client::Client& uplink,
                                   const std::vector<IpAddress>& bridge) {
  // The DNS server starts while the kernel verifies the proxy's programs.
  auto starting = std::async(std::launch::async, [&] { return dns_port_ != 0 ? dns_port_ : start_dns(bridge); });
  auto made = proxy_ ? std::unique_ptr<proxy::Proxy>() : make_proxy();
  const Result<uint16_t> dns_port = starting.get();
  dns_port_ = dns_port.value_or(0);
  if (!plugins_) enforcer_->network_is_up(dns_port_);

  if (made && !proxy_ && dns_port)
    if (const Status set = (*made)->set_fixed(dns_frontends(bridge, dns_port_)); !set) made = set.error();
  if (!made) return internal_error("Services do not work: " + made.error().message);
  if (!proxy_) {
    proxy_ = std::move(*made);
    proxy_->set_namespace(network::netns_cookie(""), true);
    network.on_namespace([p = proxy_.get()](uint64_t cookie, bool added) { p->set_namespace(cookie, added); });
    if (!bridge.empty()) proxy_->enable_relay(bridge, uplink, executor_);
    proxy_->enable_balancing(agent_->source(api::kNodes), uplink, executor_);
    proxy_->start();
  } else if (dns_port) {
    proxy_->replace_fixed(dns_frontends(bridge, dns_port_));
  }
  if (!dns_port) return dns_port.error();
  return {};
}

// Containers start when the first call returns, whether it succeeded or not.
void NodeProcess::bring_up_services(network::PodNetwork& network, client::Client& uplink, seconds last_pause) {
  admit_ingress_ports(std::nullopt);
  std::lock_guard lock(mutex_);
  if (stopping_) return;
  const std::vector<IpAddress> bridge = bridge_addresses(network.bridge_address());
  if (const Status started = start_services(network, uplink, bridge); !started) {
    if (std::exchange(service_fault_, started.error().message) != started.error().message) {
      LOG_ERROR("node", "this node is not ready: " << service_fault_);
      (void)os::write_file_atomic(data_path_file(layout_), service_fault_, 0644, os::Durability::kProcess);
      agent_->set_data_path_fault(service_fault_ + kSeeCheckConfig);
    }
    const seconds pause = std::clamp(2 * last_pause, kFirstServiceRetry, kLongestServiceRetry);
    service_retries_.post_after(pause, [this, &network, &uplink, pause] { bring_up_services(network, uplink, pause); });
    return;
  }
  if (!std::exchange(service_fault_, {}).empty()) (void)os::remove_file(data_path_file(layout_));
  LOG_INFO("node",
           "service addresses by " << proxy_->mode() << ", DNS on " << join(texts_of(bridge), ",") << ":" << dns_port_);
  if (plugins_) agent_->set_data_path_fault("");
  watch_data_path(network, bridge, dns_port_);
  const auto& cluster = config_.identity.cluster;
  if (!dns::wait_for_answer(cluster.cluster_dns[0].str(), "kubernetes.default.svc." + cluster.cluster_domain,
                            kDnsPatience))
    LOG_WARN("node",
             "the cluster's DNS does not answer on " << cluster.cluster_dns[0].str() << "; pods start all the same");
}

// With mutex_ held. CNI plugins give out their own addresses, so their network is not tested.
void NodeProcess::watch_data_path(network::PodNetwork& network, const std::vector<IpAddress>& bridge,
                                  uint16_t dns_port) {
  auto* inspector = dynamic_cast<network::Inspector*>(&network);
  if (inspector == nullptr || stopping_) return;
  const auto& cluster = config_.identity.cluster;
  DataPath path{
      layout_.instance,     "kubernetes.default.svc." + cluster.cluster_domain, bridge, dns_port, cluster.cluster_dns,
      cluster.cluster_cidrs};
  data_path_ =
      std::make_unique<DataPathMonitor>(*inspector, std::move(path), data_path_file(layout_), executor_,
                                        [this](const std::string& fault) { agent_->set_data_path_fault(fault); });
}

}  // namespace skerry::app
