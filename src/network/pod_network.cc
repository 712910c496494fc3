#include "network/pod_network.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/netfilter.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <mutex>
#include <set>
#include <thread>

#include "base/log.h"
#include "network/address_pool.h"
#include "network/links.h"
#include "network/names.h"
#include "network/nftables.h"
#include "network/sysctls.h"

namespace skerry::network {

namespace {

constexpr uint16_t kVxlanPort = 8472;
constexpr int kVxlanOverhead = 50;
constexpr IpRange kLoopback(IpAddress::v4(0x7f000000), 8), kMulticast(IpAddress::v4(0xe0000000), 4);

uint32_t fnv(std::string_view text) {
  uint32_t h = 2166136261u;
  for (char c : text) h = (h ^ static_cast<unsigned char>(c)) * 16777619u;
  return h;
}

uint8_t protocol_number(const std::string& name) {
  if (name == "UDP") return IPPROTO_UDP;
  if (name == "SCTP") return IPPROTO_SCTP;
  return IPPROTO_TCP;
}

class BridgeNetwork final : public PodNetwork {
 public:
  BridgeNetwork(PodNetworkConfig config, IpRange pods, IpRange cluster, IpRange services, AddressPool pool, Links links,
                Netlink nft)
      : config_(std::move(config)),
        pods_(pods),
        cluster_(cluster),
        services_(services),
        pool_(std::move(pool)),
        links_(std::move(links)),
        nft_(std::move(nft)) {}

  Status set_up() {
    int uplink_mtu = 1500;
    if (auto route = links_.route_to(IpAddress::v4(0x08080808)); route)
      for (auto& l : links_.all())
        if (l.index == route->index && l.mtu > 0 && l.mtu < 65536 && l.name != "lo") uplink_mtu = l.mtu;
    mtu_ = config_.mtu > 0 ? config_.mtu : uplink_mtu - kVxlanOverhead;

    const std::string name = bridge_name(config_.instance);
    if (!links_.find(name)) TRY(links_.add_bridge(name, mtu_));
    auto bridge = links_.find(name);
    if (!bridge) return internal_error("bridge " + name + " has vanished");
    bridge_ = bridge->index;
    // Unless it was given one, a bridge has the lowest address of its ports. When that changed with a pod that comes or
    // goes, the others would send to a gateway that is not there for half a minute.
    const bool has_none = bridge->mac == "00:00:00:00:00:00";  // such a bridge, after its last port
    TRY(links_.set_mac(bridge_, has_none ? tunnel_mac(IpRange(pool_.gateway())) : bridge->mac));
    TRY(links_.add_address(bridge_, pool_.gateway(), pods_.bits));
    TRY(links_.set_up(bridge_));
    set_sysctl("/proc/sys/net/ipv4/ip_forward", "1", config_.state_dir);
    set_sysctl("/proc/sys/net/ipv4/conf/" + name + "/rp_filter", "0");
    // What is sent to a service address and led to a local address must be accepted from the bridge.
    set_sysctl("/proc/sys/net/ipv4/conf/" + name + "/route_localnet", "1");
    return write_table();
  }

  Result<std::vector<std::string>> attach(const std::string& pod_uid, const std::string& netns_path) override {
    std::lock_guard l(mutex_);
    const IpAddress ip = TRY(pool_.take(pod_uid));
    auto done = connect(pod_uid, netns_path, ip);
    if (done) note_namespace(pod_uid, netns_cookie(netns_path));
    if (!done) {
      (void)links_.remove(veth_name(config_.instance, pod_uid)).has_value();
      return done.error();
    }
    return std::vector<std::string>{ip.str()};
  }

  Status detach(const std::string& pod_uid) override {
    std::lock_guard l(mutex_);
    TRY(links_.remove(veth_name(config_.instance, pod_uid)));
    note_namespace(pod_uid, 0);
    if (host_ports_.erase(pod_uid) > 0) TRY(write_table());
    return pool_.release(pod_uid);
  }

  Status set_host_ports(const std::string& pod_uid, const std::string& pod_ip,
                        const std::vector<HostPort>& ports) override {
    std::lock_guard l(mutex_);
    if (ports.empty()) {
      if (host_ports_.erase(pod_uid) == 0) return {};
    } else {
      host_ports_[pod_uid] = {TRY(IpAddress::parse_v4(pod_ip)), ports};
    }
    return write_table();
  }

  Status retain(const std::vector<std::string>& pod_uids) override {
    std::lock_guard l(mutex_);
    std::set<std::string> keep;
    for (auto& uid : pod_uids) keep.insert(veth_name(config_.instance, uid));
    for (auto& link : links_.all())
      if (link.name.starts_with(veth_prefix(config_.instance)) && !keep.contains(link.name))
        TRY(links_.remove(link.name));
    return pool_.retain(pod_uids);
  }

  Status set_remote_nodes(const std::vector<RemoteNode>& nodes) override {
    std::lock_guard l(mutex_);
    TunnelPlan plan = plan_tunnels({cluster_, pods_, services_}, nodes);
    if (plan.refused != refused_)
      for (auto& why : plan.refused) LOG_WARN("network", "no packets for " << why);
    refused_ = std::move(plan.refused);
    std::map<IpAddress, IpAddress> wanted;
    for (auto& t : plan.tunnels) wanted[t.pods.address] = t.node;
    if (vxlan_ == 0) TRY(open_vxlan(!wanted.empty()));
    for (auto it = peers_.begin(); it != peers_.end();) {
      if (wanted.contains(it->first)) {
        ++it;
        continue;
      }
      const IpRange pods(it->first, pods_.bits);
      TRY(links_.remove_route(pods, vxlan_));
      TRY(links_.remove_neighbour(vxlan_, pods.address));
      if (it->second) TRY(links_.remove_fdb(vxlan_, tunnel_mac(pods), it->second));
      it = peers_.erase(it);
    }
    for (auto& [address, node] : wanted) {
      if (auto it = peers_.find(address); it != peers_.end() && it->second == node) continue;
      const IpRange pods(address, pods_.bits);
      const std::string mac = tunnel_mac(pods);
      TRY(links_.replace_fdb(vxlan_, mac, node));
      // The network address of the remote range stands for its tunnel end.
      TRY(links_.replace_neighbour(vxlan_, address, mac));
      TRY(links_.replace_route(pods, address, vxlan_, true));
      peers_[address] = node;
    }
    return {};
  }

  void on_namespace(std::function<void(uint64_t, bool)> handler) override {
    std::lock_guard l(mutex_);
    on_namespace_ = std::move(handler);
    if (on_namespace_)
      for (auto& [uid, cookie] : cookies_) on_namespace_(cookie, true);
  }

  std::string bridge_address() const override { return pool_.gateway().str(); }

 private:
  // 0: gone.
  void note_namespace(const std::string& pod_uid, uint64_t cookie) {
    auto it = cookies_.find(pod_uid);
    if (it != cookies_.end() && it->second != cookie) {
      if (on_namespace_) on_namespace_(it->second, false);
      cookies_.erase(it);
      it = cookies_.end();
    }
    if (cookie == 0 || it != cookies_.end()) return;
    cookies_[pod_uid] = cookie;
    if (on_namespace_) on_namespace_(cookie, true);
  }

  Status connect(const std::string& pod_uid, const std::string& netns_path, const IpAddress& ip) {
    const std::string name = veth_name(config_.instance, pod_uid);
    Links inside = TRY(Links::open(netns_path));
    auto eth0 = inside.find("eth0");
    auto host_side = links_.find(name);
    if (!eth0 || !host_side) {
      TRY(links_.remove(name));
      if (eth0) TRY(inside.remove("eth0"));
      int ns = ::open(netns_path.c_str(), O_RDONLY | O_CLOEXEC);
      if (ns < 0) return errno_error("open " + netns_path, errno);
      auto made = links_.add_veth(name, "eth0", ns, mtu_);
      ::close(ns);
      TRY(std::move(made));
      eth0 = inside.find("eth0");
      host_side = links_.find(name);
      if (!eth0 || !host_side) return internal_error("veth " + name + " has vanished");
      // The node and other pods remember the hardware address of who had this address before, and would send there in
      // vain for some seconds. So it is the same.
      TRY(inside.set_mac(eth0->index, tunnel_mac(IpRange(ip))));
    }
    if (auto lo = inside.find("lo")) TRY(inside.set_up(lo->index));
    TRY(links_.set_master(host_side->index, bridge_));
    auto hairpin = links_.set_hairpin(host_side->index);
    if (!hairpin) LOG_DEBUG("network", hairpin.error().message);
    TRY(links_.set_up(host_side->index));
    TRY(inside.add_address(eth0->index, ip, pods_.bits));
    TRY(inside.set_up(eth0->index));
    return inside.replace_route({IpAddress::v4(0), 0}, pool_.gateway(), eth0->index, false);
  }

  // The tunnel device, an earlier run's if it fits, without that run's routes. `make` it if there is none.
  Status open_vxlan(bool make) {
    const std::string name = vxlan_name(config_.instance), mac = tunnel_mac(pods_);
    auto link = links_.find(name);
    if (link && (link->mac != mac || link->vxlan_local)) {
      TRY(links_.remove(name));
      link.reset();
    }
    if (!link) {
      if (!make) return {};
      TRY(links_.add_vxlan(name, 1, kVxlanPort, mtu_, mac));
      link = links_.find(name);
      if (!link) return internal_error("vxlan " + name + " has vanished");
      set_sysctl("/proc/sys/net/ipv4/conf/" + name + "/rp_filter", "0");
    }
    TRY(links_.add_address(link->index, pods_.first(), 32));
    TRY(links_.set_up(link->index));
    const std::vector<IpRange> routes = TRY(links_.routes(link->index));
    for (const IpRange& to : routes) {
      // What is wanted of them is taken over: no packet is lost over a restart.
      if (to.bits == pods_.bits) peers_[to.address] = IpAddress();
      else TRY(links_.remove_route(to, link->index));
    }
    vxlan_ = link->index;
    return {};
  }

  // Masquerade for what leaves the cluster, and host ports.
  Status write_table() {
    Chain out{"postrouting", Hook::kPostrouting, "nat", 100, {}};
    out.rules.push_back(Rule().source(pods_).destination(cluster_).accept());
    out.rules.push_back(Rule().source(pods_).destination(kMulticast).accept());  // multicast
    out.rules.push_back(Rule().source(pods_).masquerade());
    Chain forward{"forward", Hook::kForward, "filter", 0, {}};
    Chain ports{"hostports", std::nullopt, "", 0, {}};
    for (auto& [uid, entry] : host_ports_)
      for (auto& p : entry.second) {
        Rule r;
        r.protocol(protocol_number(p.protocol));
        if (auto ip = IpAddress::parse_v4(p.host_ip); ip && *ip != IpAddress::v4(0)) r.destination(IpRange(*ip));
        r.destination_port(p.host_port).dnat(entry.first, p.container_port);
        ports.rules.push_back(std::move(r));
        // A pod that reaches itself or its neighbours through the host port must see answers come back the same way.
        out.rules.insert(out.rules.begin(), Rule()
                                                .protocol(protocol_number(p.protocol))
                                                .source(pods_)
                                                .destination(IpRange(entry.first))
                                                .destination_port(p.container_port)
                                                .connection_status(0x20 /* dnat */)
                                                .masquerade());
        out.rules.insert(out.rules.begin(), Rule()
                                                .protocol(protocol_number(p.protocol))
                                                .source(kLoopback)
                                                .destination(IpRange(entry.first))
                                                .masquerade());
      }
    // The bridge routes 127.0.0.0/8 (set_up), for addresses that were translated; what comes with such a one is a pod
    // that tries what listens on the machine's loopback alone.
    Chain loopback{"loopback", Hook::kPrerouting, "filter", -300, {}};
    loopback.rules.push_back(Rule().in_interface("lo", true).destination(kLoopback).drop());
    Chain in{"prerouting", Hook::kPrerouting, "nat", -100, {}};
    Chain local{"output", Hook::kOutput, "nat", -100, {}};
    std::vector<Chain> chains{std::move(loopback)};
    if (!ports.rules.empty()) {
      in.rules.push_back(Rule().destination_is_local().jump("hostports"));
      local.rules.push_back(Rule().destination_is_local().jump("hostports"));
      chains.push_back(std::move(ports));
      chains.push_back(std::move(in));
      chains.push_back(std::move(local));
    }
    chains.push_back(std::move(out));
    return replace_table(nft_, pod_table(config_.instance), chains);
  }

  const PodNetworkConfig config_;
  const IpRange pods_, cluster_, services_;
  std::mutex mutex_;  // guards all below
  AddressPool pool_;
  Links links_;
  Netlink nft_;
  int mtu_ = 1450, bridge_ = 0, vxlan_ = 0;
  std::map<std::string, std::pair<IpAddress, std::vector<HostPort>>> host_ports_;  // by pod uid: pod address, ports
  std::map<std::string, uint64_t> cookies_;                                        // by pod uid
  std::function<void(uint64_t, bool)> on_namespace_;
  std::map<IpAddress, IpAddress> peers_;  // the address of a pod range -> its node; none: an earlier run's
  std::vector<std::string> refused_;      // as last told
};

}  // namespace

std::string veth_name(const std::string& instance, const std::string& pod_uid) {
  char buf[16];
  std::snprintf(buf, sizeof buf, "%08x", fnv(pod_uid));
  return veth_prefix(instance) + buf;
}

uint64_t netns_cookie(const std::string& netns_path) {
  uint64_t cookie = 0;
  auto read = [&] {
    int fd = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    socklen_t size = sizeof cookie;
    if (fd < 0 || getsockopt(fd, SOL_SOCKET, 71 /* SO_NETNS_COOKIE */, &cookie, &size) != 0) cookie = 0;
    if (fd >= 0) ::close(fd);
  };
  if (netns_path.empty()) {
    read();
    return cookie;
  }
  int ns = ::open(netns_path.c_str(), O_RDONLY | O_CLOEXEC);
  if (ns < 0) return 0;
  std::thread([&] {
    if (setns(ns, CLONE_NEWNET) == 0) read();
  }).join();
  ::close(ns);
  return cookie;
}

Result<std::unique_ptr<PodNetwork>> PodNetwork::create(const PodNetworkConfig& config) {
  if (config.instance.size() > 4) return Error(Reason::kBadRequest, "an instance name has at most 4 characters");
  const IpRange pods = TRY(IpRange::parse_v4(config.pod_cidr));
  const IpRange cluster = config.cluster_cidrs.at(0);
  const IpRange services = config.service_cidrs.at(0);
  if (!cluster.contains(pods.address) || pods.bits < cluster.bits)
    return Error(Reason::kBadRequest,
                 "this node's pod range " + config.pod_cidr + " is no part of the cluster's, " + cluster.str());
  if (::access(config.state_dir.c_str(), W_OK) != 0) return errno_error(config.state_dir, errno);
  auto pool = TRY(AddressPool::open(config.state_dir + "/addresses", pods));
  auto links = TRY(Links::open());
  auto nft = TRY(Netlink::open(NETLINK_NETFILTER));
  auto network = std::make_unique<BridgeNetwork>(config, pods, cluster, services, std::move(pool), std::move(links),
                                                 std::move(nft));
  TRY(network->set_up());
  return std::unique_ptr<PodNetwork>(std::move(network));
}

Status remove_all(const std::string& instance) {
  Links links = TRY(Links::open());
  for (auto& link : links.all())
    if (link.name.starts_with(veth_prefix(instance)) || link.name == bridge_name(instance) ||
        link.name == vxlan_name(instance))
      TRY(links.remove(link.name));
  Netlink nft = TRY(Netlink::open(NETLINK_NETFILTER));
  for (const BaseChain& chain : TRY(base_chains(nft)))
    if (chain.table == policy_table(instance)) TRY(remove_table(nft, chain.table, chain.family == NFPROTO_BRIDGE));
  TRY(remove_table(nft, pod_table(instance)));
  return remove_table(nft, service_table(instance));
}

}  // namespace skerry::network
