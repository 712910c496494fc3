#include "node/networking/node_services.h"

#include <netinet/in.h>

#include <algorithm>
#include <cassert>
#include <functional>
#include <future>
#include <utility>

#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/cgroup.h"
#include "lib/os/files.h"

namespace skerry::agent {
namespace {

constexpr seconds kFirstDnsAnswerTimeout{5}, kFirstServiceRetry{1}, kLongestServiceRetry{30};

std::string cgroup2_mount(const std::string& root) {
  if (auto cgroups = os::Cgroups::detect(root))
    for (const auto& hierarchy : cgroups->hierarchies())
      if (hierarchy.name.empty()) return hierarchy.mount_point;
  return "";
}

}  // namespace

NodeServices::NodeServices(const NetworkSettings& settings, NodeCore& core, client::Client& uplink,
                           policy::Enforcer& policies)
    : settings_(settings),
      core_(core),
      uplink_(uplink),
      policies_(policies),
      dns_(core.mirror().source(api::kServices), core.mirror().source(api::kEndpointSlices),
           core.mirror().source(api::kNodes)),
      retries_(1, core.clock(), "services") {}

void NodeServices::add_routes(KubeletRoutes& routes) {
  routes.add_json("/stats/connections", [this](const http::Query&) {
    const MutexLock lock(mutex_);
    return proxy_ ? proxy_->connections() : Json::object();
  });
}

void NodeServices::start(network::PodNetwork& network, bool uses_cni) {
  const MutexLock lock(mutex_);
  assert(network_ == nullptr);
  network_ = &network;
  uses_cni_ = uses_cni;
  attempt_start(seconds(0));
}

void NodeServices::stop_monitoring() {
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
    if (!fault_.empty()) (void)os::remove_file(app::data_path_file(settings_.layout));
    if (data_path_) data_path_->stop();
  }
  retries_.stop();  // A retry may be waiting for the lock.
}

void NodeServices::stop_proxy() {
  const MutexLock lock(mutex_);
  assert(stopping_);
  if (!proxy_) return;
  network_->on_namespace(nullptr);
  proxy_->stop();
}

void NodeServices::stop_dns_updates() {
  const MutexLock lock(mutex_);
  assert(stopping_);
  dns_.stop();
}

void NodeServices::release_addresses() {
  const MutexLock lock(mutex_);
  if (proxy_) proxy_->leave();
}

void NodeServices::attempt_start(seconds last_delay) {
  if (stopping_) return;
  const Addresses bridge = bridge_addresses();
  if (const Status started = start_missing(bridge); !started) {
    report_fault(started.error().message);
    const seconds delay = std::clamp(2 * last_delay, kFirstServiceRetry, kLongestServiceRetry);
    retries_.post_after(delay, [this, delay] {
      const MutexLock lock(mutex_);
      attempt_start(delay);
    });
    return;
  }
  if (!std::exchange(fault_, {}).empty()) (void)os::remove_file(app::data_path_file(settings_.layout));
  LOG_INFO("node",
           "service addresses by " << proxy_->mode() << ", DNS on " << join(texts_of(bridge), ",") << ":" << dns_port_);
  if (uses_cni_) core_.status().set_data_path_fault("");
  monitor_data_path(bridge);
  const std::string address = settings_.cluster_dns[0].str();
  if (!dns::wait_for_answer(address, api_service_name(), kFirstDnsAnswerTimeout))
    LOG_WARN("node", "the cluster's DNS does not answer on " << address << "; pods start without it");
}

// Starts whichever of the two is not running yet. One that has started keeps running if the other fails.
Status NodeServices::start_missing(const Addresses& bridge) {
  // The DNS server starts while the kernel verifies the proxy's programs.
  auto starting = std::async(std::launch::async,
                             [this, &bridge, port = dns_port_] { return port != 0 ? port : start_dns(bridge); });
  auto created = proxy_ ? std::unique_ptr<proxy::Proxy>() : create_proxy();
  const Result<uint16_t> dns_port = starting.get();
  dns_port_ = dns_port.value_or(0);
  if (!uses_cni_) policies_.network_is_up(dns_port_);

  if (created && !proxy_ && dns_port)
    if (const Status set = (*created)->set_fixed(dns_frontends(bridge)); !set) created = set.error();
  if (!created) return internal_error("Services do not work: " + created.error().message);
  if (!proxy_) {
    proxy_ = std::move(*created);
    start_proxy(bridge);
  } else if (dns_port) {
    proxy_->replace_fixed(dns_frontends(bridge));
  }
  if (!dns_port) return dns_port.error();
  return {};
}

void NodeServices::start_proxy(const Addresses& bridge) {
  proxy_->set_namespace(network::netns_cookie(""), /*present=*/true);
  network_->on_namespace(std::bind_front(&proxy::Proxy::set_namespace, proxy_.get()));
  if (!bridge.empty()) proxy_->enable_relay(bridge, uplink_, core_.feature_work());
  proxy_->enable_balancing(core_.mirror().source(api::kNodes), core_.events(), *settings_.fitness);
  proxy_->start();
}

void NodeServices::report_fault(const std::string& fault) {
  if (std::exchange(fault_, fault) == fault) return;
  LOG_ERROR("node", "this node is not ready: " << fault);
  (void)os::write_file_atomic(app::data_path_file(settings_.layout), fault, 0644, os::Durability::kProcess);
  core_.status().set_data_path_fault(fault + app::kSeeCheckConfig);
}

void NodeServices::monitor_data_path(const Addresses& bridge) {
  assert(!data_path_);
  auto* inspector = dynamic_cast<network::Inspector*>(network_);
  if (inspector == nullptr) return;  // CNI plugins assign their own addresses, so their network is not tested.
  app::DataPath path{settings_.layout.instance, api_service_name(),     bridge, dns_port_,
                     settings_.cluster_dns,     settings_.cluster_cidrs};
  const auto report = [this](const std::string& fault) {
    settings_.fitness->pod_network = fault.empty() ? balancer::Fitness::kFit : balancer::Fitness::kImpaired;
    core_.status().set_data_path_fault(fault);
  };
  data_path_ = std::make_unique<app::DataPathMonitor>(
      *inspector, std::move(path), app::data_path_file(settings_.layout), core_.feature_work(), report);
}

// The bridge has the first address of each of the node's pod CIDRs. That of the primary family comes first.
NodeServices::Addresses NodeServices::bridge_addresses() const {
  Addresses all = parse_per_family<IpAddress>(network_->bridge_address()).value_or(Addresses());
  if (const api::ObjectPtr node = core_.mirror().source(api::kNodes).get(core_.options().node_name))
    for (const std::string& text : json::strings(json::find(node->json(), {"spec", "podCIDRs"})))
      if (const auto range = IpRange::parse(text);
          range && !of_family(all, range->address) && of_family(settings_.cluster_cidrs, range->address))
        all.push_back(range->first().plus(1));
  return all;
}

// The cluster's DNS address routes to the node's own DNS server.
std::vector<proxy::Frontend> NodeServices::dns_frontends(const Addresses& bridge) const {
  std::vector<proxy::Frontend> all;
  for (const IpAddress& cluster_ip : settings_.cluster_dns) {
    const IpAddress* ip = of_family(bridge, cluster_ip);
    if (ip == nullptr) continue;
    for (const int protocol : {IPPROTO_UDP, IPPROTO_TCP}) {
      proxy::Frontend& frontend = all.emplace_back();
      frontend.ip = cluster_ip;
      frontend.port = 53;
      frontend.protocol = static_cast<uint8_t>(protocol);
      frontend.backends = {{*ip, dns_port_}};
    }
  }
  return all;
}

Result<uint16_t> NodeServices::start_dns(const Addresses& bridge) {
  dns::ProcessOptions dns;
  dns.lock_file = settings_.layout.dns_file();
  dns.domain = core_.options().cluster_domain;
  dns.listen = join(texts_of(bridge), ",");
  dns.resolv_conf = core_.options().resolv_conf;
  dns.cluster_addresses = texts_of(settings_.cluster_dns);
  dns.not_these = dns.cluster_addresses;
  for (const IpAddress& ip : bridge) dns.not_these.push_back(ip.str());
  if (auto cgroups = os::Cgroups::detect(core_.options().root_cgroup)) dns.procs_files = cgroups->procs_files("shims");
  return dns_.start(std::move(dns));
}

Result<std::unique_ptr<proxy::Proxy>> NodeServices::create_proxy() {
  proxy::ProxyOptions options;
  options.node = core_.options().node_name;
  options.instance = settings_.layout.instance;
  options.cluster_cidrs = settings_.cluster_cidrs;
  options.service_cidrs = settings_.service_cidrs;
  options.cgroup_root = cgroup2_mount(core_.options().root_cgroup);
  options.pin_dir = settings_.layout.pin_dir();
  options.mode = settings_.proxy_mode;
  options.may_reach = [&policies = policies_](const IpAddress& client, const proxy::Backend& to, bool is_open) {
    return policies.allows_relayed(client, to.ip, to.port, is_open);
  };
  options.report_fault = [this](const std::string& fault) {
    if (std::exchange(*rules_fault_.lock(), fault) != fault && !fault.empty()) LOG_ERROR("proxy", fault);
  };
  options.state_dir = settings_.state_dir();
  options.own_services = {"kube-system/kube-dns"};
  return proxy::Proxy::create(std::move(options), core_.mirror().source(api::kServices),
                              core_.mirror().source(api::kEndpointSlices), core_.feature_work());
}

std::string NodeServices::api_service_name() const {
  return "kubernetes.default.svc." + core_.options().cluster_domain;
}

}  // namespace skerry::agent
