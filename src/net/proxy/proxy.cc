#include "net/proxy/proxy.h"

#include <linux/rtnetlink.h>

#include <algorithm>

#include "kube/api/endpoint_slice.h"
#include "kube/api/gateway.h"
#include "kube/api/ingress.h"
#include "kube/api/machine.h"
#include "lib/base/log.h"
#include "net/loadbalancer/verdict.h"
#include "net/podnet/host_networks.h"
#include "net/podnet/modules.h"
#include "net/podnet/names.h"
#include "net/podnet/sysctls.h"
#include "net/proxy/balancing.h"
#include "net/proxy/bpf_maps.h"
#include "net/proxy/relay.h"

namespace skerry::proxy {
namespace {

// Keys that are no Services, as those have a '/'.
constexpr const char* kCommit = "commit";  // rewrites the nftables table once after a burst of changes
constexpr const char* kFixed = "fixed";
constexpr const char* kMendTable = "table";
constexpr const char* kMendPrograms = "programs";
constexpr const char* kOwnNode = "node";  // where it is, or whom it hears, may have changed
constexpr seconds kProgramsAgain{5};      // the kernel tells nobody that one was detached
constexpr seconds kRoomAgain{30}, kWriteAgain{2};
constexpr const char* kHeadlessLabel = "service.kubernetes.io/headless";  // the slice is for DNS only
constexpr size_t kMostPortsOfService = 2048;                              // planning takes the square of them

// In entries of eBPF's map of backends, and so that its map of addresses is not full before that one. Affinity takes a
// set of nftables for each backend.
size_t weight_of(const std::vector<Frontend>& frontends) {
  size_t weight = 0;
  for (const Frontend& f : frontends)
    weight += std::max<size_t>(SKERRY_MAX_BACKENDS / SKERRY_MAX_SERVICES,
                               (f.backends.size() + f.inside.size()) * (f.affinity_s > 0 ? 4 : 1));
  return weight;
}

// The host's addresses on all links but Skerry's own, without those of load balancers' pools and link-local IPv6 ones.
std::vector<IpAddress> local_addresses() {
  auto links = network::Links::open();
  if (!links) return {};
  const IpRange link_local = *IpRange::parse("fe80::/10");
  std::set<IpAddress> all{kLocalhost};
  for (const auto& network : network::read_host_networks(*links).value_or(std::vector<network::HostNetwork>()))
    if (network.kind == network::HostNetwork::kAddress && !link_local.contains(network.range.address))
      all.insert(network.range.address);
  return {all.begin(), all.end()};
}

}  // namespace

Proxy::Proxy(ProxyOptions options, client::ObjectSource& services, client::ObjectSource& slices, Executor& executor)
    : options_(std::move(options)),
      services_(services),
      slices_(slices),
      room_(SKERRY_MAX_BACKENDS),
      controller_("proxy", *this, executor, 1) {}

Proxy::~Proxy() { stop(); }

Result<std::unique_ptr<Proxy>> Proxy::create(ProxyOptions options, client::ObjectSource& services,
                                             client::ObjectSource& slices, Executor& executor) {
  std::unique_ptr<Proxy> p(new Proxy(std::move(options), services, slices, executor));
  const ProxyOptions& o = p->options_;
  if (o.mode != "nftables") {
    auto ebpf = make_ebpf_dataplane({o.cgroup_root, o.pin_dir});
    if (ebpf) {
      p->ebpf_ = std::move(*ebpf);
    } else {
      if (o.mode == "ebpf") return ebpf.error();
      LOG_WARN("proxy", "using nftables for cluster IPs because eBPF is unavailable: " << ebpf.error().message);
    }
  }
  if (!p->ebpf_) TRY(remove_ebpf(o.pin_dir));
  NftablesOptions nftables{network::service_table(o.instance), o.cluster_cidrs, ""};
  if (!network::has_bridge_netfilter()) nftables.untracked_bridge = network::bridge_name(o.instance);
  p->nftables_ = TRY(make_nftables_dataplane(nftables));

  p->here_.node = o.node;
  p->here_.internal = o.cluster_cidrs;
  p->here_.internal.insert(p->here_.internal.end(), o.service_cidrs.begin(), o.service_cidrs.end());
  return p;
}

void Proxy::start() {
  auto watch = network::KernelWatch::table(network::service_table(options_.instance),
                                           [this] { controller_.enqueue(kMendTable); });
  if (watch) table_watch_ = std::move(*watch);
  else
    LOG_WARN("proxy",
             "cannot watch nftables, so deleted Service rules will not be restored: " << watch.error().message);
  controller_.enqueue(api::GatewayCharter::kKey);  // before the Services that it names
  if (ebpf_) controller_.enqueue_after(kMendPrograms, kProgramsAgain);
  if (nodes_ != nullptr) {
    controller_.enqueue(kOwnNode);  // before any Service
    auto addresses = network::KernelWatch::links(
        [](uint16_t type, std::string_view) {
          return type == RTM_NEWADDR || type == RTM_DELADDR || type == RTM_NEWROUTE;
        },
        [this] { controller_.enqueue(kOwnNode); });
    if (addresses) address_watch_ = std::move(*addresses);
    else LOG_WARN("proxy", "load balancers will not follow the host's addresses: " << addresses.error().message);
    nodes_->add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
      if (after && after->meta().name == options_.node) controller_.enqueue(kOwnNode);
    });
  }
  services_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    controller_.enqueue((after ? after : before)->key());
  });
  slices_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) { on_slice(before, after); });
  services_.on_synced([this] { slices_.on_synced([this] { controller_.start(); }); });
  controller_.enqueue_after(kCommit, std::chrono::milliseconds(50));
}

Status Proxy::set_fixed(std::vector<Frontend> frontends) { return claim("", "", std::move(frontends)); }

void Proxy::replace_fixed(std::vector<Frontend> frontends) {
  std::lock_guard l(mutex_);
  fixed_ = std::move(frontends);
  controller_.enqueue(kFixed);
}

void Proxy::enable_relay(std::vector<IpAddress> addresses, client::Client& uplink, Executor& executor) {
  relay_ = std::make_unique<Relay>(
      RelayOptions{options_.node, std::move(addresses), options_.cluster_cidrs, options_.may_reach}, uplink, executor);
}

void Proxy::enable_balancing(client::ObjectSource& nodes, client::EventSink& events,
                             const balancer::NodeFitness& fitness) {
  nodes_ = &nodes;
  balancing_ = std::make_unique<Balancing>(options_.node, options_.instance, events, fitness,
                                           [this] { controller_.enqueue(kOwnNode); });
}

void Proxy::leave() {
  leaves_ = true;
  controller_.enqueue(kCommit);
}

Json Proxy::connections() const { return relay_ ? relay_->connections() : Json::object(); }

// The relay ends with this process, so its Services lead straight to their pods meanwhile.
void Proxy::stop() {
  table_watch_.reset();
  address_watch_.reset();
  controller_.stop();
  const Json relayed = connections();
  const auto relay = std::move(relay_);
  for (const auto& service : relayed.items()) (void)reconcile(service.key());
  if (!relayed.empty() || leaves_) (void)reconcile(kCommit);
  balancing_.reset();
}

std::string Proxy::mode() const { return std::string(ebpf_ ? ebpf_->name() : nftables_->name()); }

void Proxy::set_namespace(uint64_t cookie, bool present) {
  std::lock_guard l(mutex_);
  if (ebpf_ && cookie != 0) ebpf_->set_namespace(cookie, present);
}

void Proxy::on_slice(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const std::string key = (after ? after : before)->key();
  std::set<std::string> touched;
  {
    std::lock_guard l(mutex_);
    if (before)
      if (std::string s = api::service_of_slice(*before); !s.empty()) {
        touched.insert(s);
        slices_of_[s].erase(key);
        if (slices_of_[s].empty()) slices_of_.erase(s);
      }
    if (after)
      if (std::string s = api::service_of_slice(*after); !s.empty()) {
        touched.insert(s);
        slices_of_[s].insert(key);
      }
  }
  for (auto& s : touched) controller_.enqueue(s);
}

Status Proxy::claim(const std::string& service, const std::string& since, std::vector<Frontend> frontends) {
  Status result;
  for (auto& share : claims_.set(service, since, std::move(frontends))) {
    // The mesh's proxy finds a route by the cluster IP, which the shortcut would replace.
    const std::vector<Frontend> none;
    Status done =
        ebpf_ ? ebpf_->set(share.service, routed_.contains(share.service) ? none : share.frontends) : Status();
    if (done) done = nftables_->set(share.service, share.frontends);
    if (done) continue;
    if (share.service != service) controller_.enqueue(share.service);  // `service` itself is tried again by its caller
    result = done;
  }
  return result;
}

bool Proxy::finds_room(const client::Key& key, const std::vector<Frontend>& frontends) {
  const auto room = rooms_.try_emplace(key, *room_.take(api::split_key(key).first, 0)).first;
  const bool found = room->second.resize(weight_of(frontends));
  if (!found || frontends.empty()) rooms_.erase(room);
  return found;
}

void Proxy::look_at_node() {
  const Viewpoint before = here_;
  if (const api::ObjectPtr node = nodes_->get(options_.node)) {
    const std::string* zone = api::find_label(node->meta().labels, "topology.kubernetes.io/zone");
    here_.zone = zone ? *zone : "";
    here_.addresses.clear();
    if (api::Machine machine = api::Machine::of(*node); machine.balances) {
      here_.addresses = std::move(machine.addresses);
      for (const IpAddress& ip : local_addresses())
        if (std::ranges::count(here_.addresses, ip) == 0) here_.addresses.push_back(ip);
    }
  }
  balancer::Silence silence = balancing_->silence();
  here_.silent = std::move(silence.silent);
  here_.dead = std::move(silence.dead);
  const bool affects_all = here_.zone != before.zone || here_.dead != before.dead;
  if (!affects_all && here_.addresses == before.addresses && here_.silent == before.silent) return;
  for (const api::ObjectPtr& service : services_.all())
    if (affects_all || balancer::may_be_balanced(*service) || api::IngressCharter::stands_in(*service))
      controller_.enqueue(service->key());
}

void Proxy::read_routed_services() {
  const std::set<std::string> before =
      std::exchange(routed_, api::GatewayCharter::of(services_.get(api::GatewayCharter::kKey)).routed);
  std::vector<std::string> changed;
  std::ranges::set_symmetric_difference(before, routed_, std::back_inserter(changed));
  for (const std::string& service : changed) controller_.enqueue(service);
}

void Proxy::report_write(const Status& written) {
  if (balancing_) balancing_->set_proxy_health(written.has_value());
  const std::string fault = written ? "" : "the rules for Services cannot be written: " + written.error().message;
  if (options_.report_fault) options_.report_fault(fault);
}

Result<client::Outcome> Proxy::reconcile(const client::Key& key) {
  if (key == kCommit) {
    // In this order, so that nftables has an address before eBPF drops an earlier run's entry for it.
    const Status written = nftables_->commit(), programmed = ebpf_ ? ebpf_->commit() : Status();
    report_write(written ? programmed : written);
    if (!written || !programmed) return client::Outcome{kWriteAgain};
    // The first table has loaded conntrack's module.
    if (!options_.state_dir.empty() && !std::exchange(has_tuned_conntrack_, true))
      network::tune_conntrack(options_.state_dir);
    if (balancing_)
      TRY(balancing_->announce(!leaves_ && !here_.addresses.empty(), *nodes_,
                               services_.get(api::IngressCharter::kKey)));
  } else if (key == kFixed) {
    std::unique_lock l(mutex_);
    std::vector<Frontend> fixed = fixed_;
    l.unlock();
    TRY(set_fixed(std::move(fixed)));
    controller_.enqueue(kCommit);
  } else if (key == kMendTable) {
    LOG_INFO("proxy", "another program changed the rules for Services: restoring them");
    if (!nftables_->mend()) controller_.enqueue(kCommit);  // which writes the whole table, and reports a failure
  } else if (key == kMendPrograms) {
    TRY(ebpf_->mend());
    return client::Outcome{kProgramsAgain};
  } else if (key == kOwnNode) {
    look_at_node();
  } else {
    if (key == api::GatewayCharter::kKey) read_routed_services();
    return reconcile_service(key);
  }
  return client::Outcome{};
}

Result<client::Outcome> Proxy::reconcile_service(const client::Key& key) {
  if (std::find(options_.own_services.begin(), options_.own_services.end(), key) != options_.own_services.end())
    return client::Outcome{};
  std::vector<Frontend> frontends;
  std::string since;
  Json object;
  std::vector<Json> slices;
  bool too_large = false;
  if (auto service = services_.get(key); service && !api::find_label(service->meta().labels, kProxyNameLabel)) {
    std::set<std::string> names;
    {
      std::lock_guard l(mutex_);
      if (auto it = slices_of_.find(key); it != slices_of_.end()) names = it->second;
    }
    for (auto& name : names)
      if (auto slice = slices_.get(name); slice && !api::find_label(slice->meta().labels, kHeadlessLabel))
        slices.push_back(slice->json());
    object = service->json();
    too_large = json::list_of(json::find(object, "spec"), "ports").size() > kMostPortsOfService;
    if (!too_large) frontends = plan_frontends(object, slices, here_);
    since = json::str(object, {"metadata", "creationTimestamp"});
  }
  const bool crowded = !finds_room(key, frontends);
  if (crowded) frontends.clear();
  client::Outcome outcome;
  if (balancing_) outcome = balancing_->set(key, object, slices, frontends, too_large || crowded);
  if (crowded) outcome.requeue_after = kRoomAgain;
  if (Status led = relay_ ? relay_->lead(key, object, frontends) : Status(); !led)
    LOG_WARN("proxy", key << " does not hold its connections: " << led.error().message);
  TRY(claim(key, since, std::move(frontends)));
  controller_.enqueue_after(kCommit, std::chrono::milliseconds(ebpf_ ? 50 : 10));
  return outcome;
}

}  // namespace skerry::proxy
