#include "net/proxy/balancing.h"

#include "kube/api/ingress.h"
#include "kube/api/machine.h"
#include "lib/base/log.h"
#include "lib/os/socket_address.h"
#include "net/loadbalancer/lan.h"

namespace skerry::proxy {
namespace {

constexpr seconds kHostPortsAgain{3};  // the kernel tells nobody that a program has begun to listen

// The port is not kept: a program of the machine that starts later is to have it.
bool machine_listens(const Frontend& f) {
  const os::SocketAddress address(f.ip, f.port);
  const bool udp = f.protocol == IPPROTO_UDP;
  const os::Fd probe(socket(address.family(), (udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC, f.protocol));
  if (!probe) return errno == EMFILE || errno == ENFILE;
  const int yes = 1;
  setsockopt(probe.get(), IPPROTO_IP, IP_FREEBIND, &yes, sizeof yes);  // an external address may be a router's
  if (!udp) setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);  // ended connections do not count
  return bind(probe.get(), address.get(), address.size()) != 0 && errno == EADDRINUSE;
}

// Other zones may have the same private addresses.
balancer::Announcer::Nodes nodes_of_site(const client::ObjectSource& nodes, const std::string& own) {
  const auto zone_of = [](const api::ObjectPtr& node) {
    const std::string* zone = node ? api::find_label(node->meta().labels, "topology.kubernetes.io/zone") : nullptr;
    return zone ? *zone : "";
  };
  const std::string site = zone_of(nodes.get(own));
  balancer::Announcer::Nodes out;
  for (const api::ObjectPtr& node : nodes.all())
    if (zone_of(node) == site)
      for (const IpAddress& address : api::Machine::of(*node).addresses) out[address] = node->meta().name;
  return out;
}

}  // namespace

Balancing::Balancing(std::string node, std::string instance, client::EventSink& events,
                     const balancer::NodeFitness& fitness, std::function<void()> silence_changed)
    : node_(std::move(node)),
      instance_(std::move(instance)),
      events_(events),
      fitness_(fitness),
      silence_changed_(std::move(silence_changed)) {}

Balancing::~Balancing() {
  if (loop_) loop_->stop();
}

client::Outcome Balancing::set(const client::Key& key, const Json& service, const std::vector<Json>& slices,
                               std::vector<Frontend>& frontends, bool too_large) {
  std::string trouble = serve_health(key, service, slices);
  bool look_again = !trouble.empty();
  std::erase_if(frontends, [&](const Frontend& f) {
    if (f.kind != Frontend::Kind::kNodeAddress) return false;
    look_again = true;
    if (!machine_listens(f)) return false;
    if (f.ip == kLocalhost) return true;  // no client from outside is affected
    trouble = "A program on the host already listens on port " + std::to_string(f.port) + " of " + f.ip.str() +
              ", so the Service does not get that port";
    return true;
  });
  if (too_large) trouble = "It is not served: it has too many ports, or its namespace too many ports and endpoints";
  tell(key, service, too_large ? "TooLarge" : "PortInUse", trouble);

  pool_addresses_.erase(key);
  for (const Frontend& f : frontends) {
    if (f.kind != Frontend::Kind::kPoolAddress) continue;
    const auto [entry, first] = pool_addresses_[key].emplace(f.ip, true);
    if (!first || !f.keep_source) continue;
    const EndpointCount count = count_endpoints(slices, f.ip, node_);
    entry->second = count.ready > 0 || (!count.any_ready && (count.draining > 0 || connection_hold(service)));
  }
  return {look_again ? kHostPortsAgain : seconds(0)};
}

void Balancing::set_proxy_health(bool is_healthy) {
  constexpr seconds kToleratedFor{10};
  unhealthy_from_ =
      is_healthy ? MonoTime::max() : std::min(unhealthy_from_.load(), std::chrono::steady_clock::now() + kToleratedFor);
}

std::string Balancing::serve_health(const client::Key& key, const Json& service, const std::vector<Json>& slices) {
  const auto port = static_cast<uint16_t>(json::integer(service, {"spec", "healthCheckNodePort"}));
  if (const auto old = health_ports_.find(key); old != health_ports_.end() && old->second->port() != port) {
    old->second->close();
    health_ports_.erase(old);
    if (health_ports_.empty()) loop_.reset();
  }
  if (port == 0) return "";
  const IpAddress family = IpAddress::parse(json::str(service, {"spec", "clusterIP"})).value_or(IpAddress());
  const int ready = count_endpoints(slices, family, node_).ready;
  if (const auto open = health_ports_.find(key); open != health_ports_.end()) return open->second->set(ready), "";
  if (!loop_) {
    auto loop = std::make_unique<http::EventLoop>();
    if (Status started = loop->start(); !started) return started.error().message;
    loop_ = std::move(loop);
  }
  auto opened = HealthPort::open(*loop_, key, port, ready, unhealthy_from_);
  if (!opened) return "Health checks are not answered: " + opened.error().message;
  health_ports_[key] = std::move(*opened);
  return "";
}

void Balancing::tell(const client::Key& key, const Json& service, const char* reason, const std::string& trouble) {
  if (trouble.empty()) return void(troubles_.erase(key));
  if (std::exchange(troubles_[key], trouble) == trouble) return;
  LOG_WARN("proxy", key << ": " << trouble);
  const auto [ns, name] = api::split_key(key);
  events_.record("service-proxy", {"v1", "Service", ns, name, json::str(service, {"metadata", "uid"}), "", ""},
                 "Warning", reason, "On node " + node_ + ": " + trouble);
}

Status Balancing::announce(bool willing, const client::ObjectSource& nodes, const api::ObjectPtr& ingress_charter) {
  if (std::exchange(ingress_charter_, ingress_charter) != ingress_charter)
    ingress_ = ingress_charter ? api::ingress_settings_in(ingress_charter->json()) : api::IngressSettings();
  balancer::Announcer::Addresses all;
  for (const auto& [key, addresses] : pool_addresses_)
    for (const auto& [address, can_serve] : addresses) all[address] = willing && can_serve;
  // If the servers hold it, nodes still send heartbeats, which tell them whose pods to avoid.
  if (ingress_.address) all[ingress_.address] = willing && !ingress_.servers_hold_address;
  const auto note_silence = [this](balancer::Silence silence) {
    *silence_.lock() = std::move(silence);
    silence_changed_();
  };
  *ingress_address_.lock() = ingress_.address;
  const auto fitness = [this](const IpAddress& address) {
    return address == *ingress_address_.lock() ? fitness_.for_ingress() : fitness_.pod_network.load();
  };
  if (announcer_) {
    announcer_->set(all);
    if (all.empty()) announcer_.reset(), note_silence({});
  } else if (!all.empty()) {
    announcer_ = TRY(balancer::Announcer::start(
        {node_, instance_, balancer::Owner::kNode, nodes_of_site(nodes, node_), note_silence, fitness},
        std::move(all)));
  } else if (!swept_) {
    TRY(balancer::remove_addresses(instance_, balancer::Owner::kNode));
  }
  swept_ = true;
  return {};
}

}  // namespace skerry::proxy
