#include "net/podnet/pod_network.h"

#include <arpa/inet.h>
#include <linux/neighbour.h>
#include <linux/netconf.h>
#include <linux/netfilter.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <mutex>
#include <set>
#include <utility>

#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/fd.h"
#include "net/podnet/address_pool.h"
#include "net/podnet/between_nodes.h"
#include "net/podnet/bridge.h"
#include "net/podnet/flows.h"
#include "net/podnet/forwarder.h"
#include "net/podnet/host_firewall.h"
#include "net/podnet/host_networks.h"
#include "net/podnet/host_port_flows.h"
#include "net/podnet/inspector.h"
#include "net/podnet/kernel_watch.h"
#include "net/podnet/names.h"
#include "net/podnet/own_routes.h"
#include "net/podnet/pod_rules.h"

namespace skerry::network {

namespace {

constexpr int kFirstRetryMs = 500, kLastRetryMs = 60'000;

uint32_t fnv(std::string_view text) {
  uint32_t h = 2166136261u;
  for (char c : text) h = (h ^ static_cast<unsigned char>(c)) * 16777619u;
  return h;
}

// Whether a message of the kernel may mean work. What comes with the start of every pod does not.
bool may_be_damage(const std::string& veths, uint16_t type, std::string_view payload) {
  if (type == RTM_DELNEIGH) {
    char name[IF_NAMESIZE] = "";
    if_indextoname(static_cast<unsigned>(read_as<ndmsg>(payload).ndm_ifindex), name);
    return std::string_view(name).ends_with("vx");
  }
  if (type == RTM_NEWLINK) {
    const LinkInfo link = parse_link(payload);
    if (link.name.find("_test") != std::string::npos) return false;
    if (!link.name.starts_with(veths)) return true;
    return link.up ? link.master == 0 : read_as<ifinfomsg>(payload).ifi_change == IFF_UP;
  }
  if (type != RTM_NEWNETCONF) return true;
  // With one setting that has changed; a new link comes with all of them.
  int settings = 0;
  bool switched_off = false;
  each_attr(payload.substr(std::min<size_t>(payload.size(), 4)), [&](uint16_t setting, std::string_view value) {
    if (setting != NETCONFA_IFINDEX) ++settings;
    if (setting == NETCONFA_FORWARDING) switched_off = read_as<int>(value) == 0;
  });
  return settings == 1 && switched_off;
}

// The node's ranges in the order of the cluster's. One of a family that the node has not heard of is left out.
Result<std::vector<IpRange>> own_ranges(const std::string& text, const std::vector<IpRange>& clusters) {
  const std::vector<IpRange> given = TRY(parse_per_family<IpRange>(text));
  std::vector<IpRange> own;
  for (const IpRange& cluster : clusters) {
    const IpRange* pods = of_family(given, cluster.address);
    if (pods == nullptr && !own.empty()) continue;
    if (pods == nullptr || !cluster.contains(pods->address) || pods->bits < cluster.bits)
      return Error(Reason::kBadRequest,
                   "this node's pod CIDR " + text + " is outside the cluster CIDR " + cluster.str());
    own.push_back({pods->first(), pods->bits});
  }
  if (own.empty()) return Error(Reason::kBadRequest, "the cluster has no pod CIDR");
  return own;
}

// Removes what a link still has of a pod range that was the node's in an earlier run.
Status remove_former_addresses(Links& links, int link, const TunnelRanges& ranges) {
  const auto covers = [](const IpRange* range, const IpRange& own) {
    return range != nullptr && range->contains(own.address);
  };
  for (const auto& [index, own] : TRY(links.addresses())) {
    const IpRange* pods = of_family(ranges.own, own.address);
    const bool is_current = covers(pods, own) && (own.bits == pods->bits || own.bits == own.address.bits());
    if (index != link || is_current || !covers(of_family(ranges.cluster, own.address), own)) continue;
    TRY(links.remove_address_and_route(link, own));
  }
  return {};
}

class BridgeNetwork final : public PodNetwork, public Forwarder, public Inspector {
 public:
  BridgeNetwork(const PodNetworkConfig& config, Links links, Netlink nft)
      : config_(config),
        links_(std::move(links)),
        nft_(std::move(nft)),
        bridge_(config.instance, config.state_dir, links_),
        between_(config.instance, config.path_mtu, links_),
        firewall_(config.state_dir, config.adds_firewall_rules, [this] {
          std::lock_guard lock(mutex_);
          if (on_host_change_) on_host_change_();
        }) {
    ways_.ranges = {config.cluster_cidrs, {}, config.service_cidrs};
  }

  ~BridgeNetwork() override {
    if (route_watch_) route_watch_->stop();
    if (table_watch_) table_watch_->stop();
    if (link_watch_) link_watch_->stop();
  }

  // Tunnels and rules of an earlier run stay as they are until the nodes are known.
  Status start() {
    std::lock_guard l(mutex_);
    TRY(take_ranges(config_.pod_cidr));
    TRY(find_overlaps());
    TRY(bridge_.set_up(ways_.ranges.own, 0));
    for (const std::string& name : {bridge_name(config_.instance), wireguard_name(config_.instance)})
      if (const auto link = links_.find(name)) TRY(remove_former_addresses(links_, link->index, ways_.ranges));
    link_watch_ = TRY(KernelWatch::links(
        std::bind_front(may_be_damage, veth_prefix(config_.instance, config_.has_conventional_veths)), [this] {
          std::lock_guard lock(mutex_);
          if (knows_nodes_) (void)mend();
          follow_route_to_pods();
        }));
    const auto is_news = [this](uint16_t type, std::string_view payload) {
      const auto route = type == RTM_NEWROUTE ? parse_main_route(payload) : std::nullopt;
      return route && route->protocol != kOwnRoutes && is_own_route(*route, config_.cluster_cidrs);
    };
    route_watch_ = TRY(KernelWatch::peer_routes(is_news, [this] { withdraw_shortcuts(); }));
    table_watch_ = TRY(KernelWatch::table(pod_table(config_.instance), [this] {
      std::lock_guard lock(mutex_);
      if (!written_) return;
      LOG_WARN("network", "another program changed the nftables table " << written_->name << "; restoring it");
      written_.reset();
      if (!write_table()) link_watch_->again_in(kFirstRetryMs);
    }));
    return {};
  }

  void describe(const std::string& pod_uid, PodFacts facts) override {
    std::lock_guard l(mutex_);
    if (facts.manages_network) managing_network_.insert(pod_uid);
  }

  void known_as(const std::string& pod_uid, const IpAddress& address) override {
    std::lock_guard l(mutex_);
    for (AddressPool& pool : pools_) pool.restore(pod_uid, address);
  }

  Result<std::vector<std::string>> attach(const std::string& pod_uid, const std::string& netns_path) override {
    std::lock_guard l(mutex_);
    if (!written_) TRY(write_table());
    Pod pod{netns_path, {}, netns_cookie(netns_path)};
    const std::vector<IpAddress> reserved = reserved_addresses();
    const std::string veth = veth_of(pod_uid);
    // A running pod whose address is not of this range must lose it, together with its routes.
    if (!pools_[0].taken().contains(pod_uid)) TRY(links_.remove(veth));
    for (AddressPool& pool : pools_) pod.addresses.push_back(TRY(pool.take(pod_uid, reserved)));
    TRY(follow_forwards());
    if (auto done = bridge_.connect(veth, netns_path, pod.addresses); !done) {
      forget(pod_uid);
      (void)links_.remove(veth).has_value();
      return done.error();
    }
    if (auto known = pods_.find(pod_uid); known != pods_.end() && known->second.cookie != pod.cookie) forget(pod_uid);
    pod.has_shortcut = !managing_network_.contains(pod_uid) && !has_own_routes(netns_path, config_.cluster_cidrs);
    if (on_namespace_ && pod.cookie != 0) on_namespace_(pod.cookie, pod.has_shortcut);
    pods_[pod_uid] = pod;
    return texts_of(pod.addresses);
  }

  Status detach(const std::string& pod_uid) override {
    std::unique_lock l(mutex_);
    forget(pod_uid);  // First, or mend() would connect it again.
    l.unlock();
    // Deleting a link takes tens of milliseconds, for which pods that start must not wait.
    Links links = TRY(Links::open());
    TRY(links.remove(veth_of(pod_uid)));
    l.lock();
    managing_network_.erase(pod_uid);
    if (const auto ports = host_ports_.extract(pod_uid)) {
      TRY(write_table());
      end_host_port_flows(nft_, links_, ports.mapped(), /*is_served=*/false);
    }
    for (AddressPool& pool : pools_) TRY(pool.release(pod_uid));
    return follow_forwards();
  }

  Status set_host_ports(const std::string& pod_uid, const std::string& pod_ip,
                        const std::vector<HostPort>& ports) override {
    std::lock_guard l(mutex_);
    if (ports.empty()) host_ports_.erase(pod_uid);
    else host_ports_[pod_uid] = {TRY(parse_per_family<IpAddress>(pod_ip)), ports};
    const Status written = write_table();
    if (!written) host_ports_.erase(pod_uid);  // what the kernel refuses must not spoil every later change
    else if (!ports.empty()) end_host_port_flows(nft_, links_, host_ports_[pod_uid], /*is_served=*/true);
    return written;
  }

  Status retain(const std::vector<std::string>& pod_uids) override {
    std::lock_guard l(mutex_);
    std::set<std::string> keep;
    for (auto& uid : pod_uids) keep.insert(veth_of(uid));
    for (auto it = pods_.begin(); it != pods_.end();)
      if (const std::string uid = it++->first; !keep.contains(veth_of(uid))) forget(uid);
    for (auto& link : links_.all())
      if (link.name.starts_with(veth_prefix(config_.instance, config_.has_conventional_veths)) &&
          !keep.contains(link.name))
        TRY(links_.remove(link.name));
    for (AddressPool& pool : pools_) TRY(pool.retain(pod_uids));
    return follow_forwards();
  }

  void set_forwards(Forwards forwards) override {
    std::lock_guard l(mutex_);
    forwards_ = std::move(forwards);
    if (!follow_forwards()) link_watch_->again_in(kFirstRetryMs);
  }

  Status set_nodes(const Nodes& nodes) override {
    std::lock_guard l(mutex_);
    if (!nodes.self.pod_cidr.empty())
      if (Status taken = take_ranges(nodes.self.pod_cidr); !taken) LOG_WARN("network", taken.error().message);
    TunnelPlan plan = plan_tunnels(ways_.ranges, nodes.others, nodes.self.key);
    if (plan.refused != refused_)
      for (auto& why : plan.refused) LOG_WARN("network", "not routing packets to " << why);
    refused_ = std::move(plan.refused);
    ways_.backend = nodes.backend;
    ways_.own = addresses_in(nodes.self.node_ip);
    ways_.zone = nodes.self.zone;
    ways_.private_key = nodes.private_key;
    tunnels_ = std::move(plan.tunnels);
    knows_nodes_ = true;
    return mend();
  }

  void admit_ports(const std::set<uint16_t>& ports) override {
    std::lock_guard l(mutex_);
    if (std::exchange(ports_, ports) != ports) link_watch_->again_in(0);
  }

  std::string trouble() const override {
    std::lock_guard l(mutex_);
    std::vector<std::string> all;
    for (const std::string& one : {trouble_, overlap_, firewall_.error()})
      if (!one.empty()) all.push_back(one);
    return join(all, "; ");
  }

  void on_namespace(std::function<void(uint64_t, bool)> handler) override {
    std::lock_guard l(mutex_);
    on_namespace_ = std::move(handler);
    for (auto& [uid, pod] : pods_)
      if (on_namespace_ && pod.cookie != 0) on_namespace_(pod.cookie, pod.has_shortcut);
  }

  std::string bridge_address() const override {
    std::lock_guard l(mutex_);
    return pools_[0].gateway().str();
  }

  Result<std::vector<std::vector<IpAddress>>> attach_for_test(const std::vector<std::string>& netns_paths) override {
    std::lock_guard l(mutex_);
    if (!written_) TRY(write_table());
    std::vector<std::vector<IpAddress>> addresses(netns_paths.size());
    for (const AddressPool& pool : pools_) {
      const std::vector<IpAddress> spare = pool.spare(netns_paths.size(), reserved_addresses());
      if (spare.size() < netns_paths.size()) return Error(Reason::kTooManyRequests, "all pod addresses are in use");
      for (size_t i = 0; i < spare.size(); ++i) addresses[i].push_back(spare[i]);
    }
    for (size_t i = 0; i < netns_paths.size(); ++i) {
      test_pods_.push_back({netns_paths[i], addresses[i], netns_cookie(netns_paths[i])});
      if (on_namespace_ && test_pods_[i].cookie != 0) on_namespace_(test_pods_[i].cookie, true);
      TRY(bridge_.connect(test_veth_name(config_.instance, i), netns_paths[i], addresses[i]));
    }
    return addresses;
  }

  // Deleting a link takes tens of milliseconds, for which pods that start must not wait.
  void detach_after_test() override {
    std::unique_lock l(mutex_);
    const size_t count = test_pods_.size();
    l.unlock();
    if (auto links = Links::open())
      for (size_t i = 0; i < count; ++i) (void)links->remove(test_veth_name(config_.instance, i)).has_value();
    l.lock();
    for (const Pod& pod : std::exchange(test_pods_, {}))
      if (on_namespace_ && pod.cookie != 0) on_namespace_(pod.cookie, false);
  }

  std::string collision() const override {
    std::lock_guard l(mutex_);
    return is_withdrawn_ ? overlap_ : "";
  }

  bool firewall_is_settled() const override { return firewall_.is_settled(); }

  void on_host_change(std::function<void()> handler) override {
    std::lock_guard l(mutex_);
    on_host_change_ = std::move(handler);
  }

 private:
  struct Pod {
    std::string netns_path;
    std::vector<IpAddress> addresses;
    uint64_t cookie = 0;
    bool has_shortcut = true;
  };

  std::string veth_of(const std::string& pod_uid) const {
    return veth_name(config_.instance, pod_uid, config_.has_conventional_veths);
  }

  void withdraw_shortcuts() {
    std::lock_guard l(mutex_);
    for (auto& [uid, pod] : pods_) {
      if (!pod.has_shortcut || !has_own_routes(pod.netns_path, config_.cluster_cidrs)) continue;
      pod.has_shortcut = false;
      if (on_namespace_ && pod.cookie != 0) on_namespace_(pod.cookie, false);
    }
  }

  // A node may get a second family while it runs; what it has stays.
  Status take_ranges(const std::string& text) {
    const std::vector<IpRange> ranges = TRY(own_ranges(text, config_.cluster_cidrs));
    for (size_t i = pools_.size(); i < ranges.size(); ++i) {
      const char* file = ranges[i].address.is_v4() ? "/addresses" : "/addresses6";
      pools_.push_back(TRY(AddressPool::open(config_.state_dir + file, ranges[i])));
      ways_.ranges.own.push_back(ranges[i]);
    }
    return {};
  }

  std::vector<IpAddress> reserved_addresses() const {
    std::vector<IpAddress> reserved;
    for (const auto& [address, uid] : forwards_) reserved.push_back(address);
    for (const Pod& pod : test_pods_) reserved.insert(reserved.end(), pod.addresses.begin(), pod.addresses.end());
    return reserved;
  }

  // Leaves to the host's networks what collides with them, as when DHCP hands out an address of the pods' range.
  Status find_overlaps() {
    const std::vector<HostNetwork> networks = TRY(read_host_networks(links_));
    Overlap overlap = plan_around(networks, ways_.ranges, ways_.backend, tunnels_);
    if (overlap.message != overlap_ && !overlap.message.empty()) LOG_WARN("network", overlap.message);
    if (overlap.withdraws != is_withdrawn_ && on_host_change_) on_host_change_();
    overlap_ = std::move(overlap.message);
    is_withdrawn_ = overlap.withdraws;
    ways_.tunnels = std::move(overlap.tunnels);
    bridge_.set_withdrawn(is_withdrawn_);
    return {};
  }

  // A VPN's routing rule may take the pods' traffic away from the bridge at any time.
  void follow_route_to_pods() {
    std::vector<int> links;
    for (const IpRange& range : ways_.ranges.own)
      links.push_back(links_.route_to(range.first().plus(2)).value_or(Links::Route()).index);
    const std::vector<int> before = std::exchange(links_to_pods_, links);
    if (!before.empty() && before != links && on_host_change_) on_host_change_();
  }

  // Without a backend that needs a device, and without ranges, nothing claims an address or drops a packet.
  Ways ways_in_force() const {
    if (!is_withdrawn_) return ways_;
    Ways none;
    none.ranges.cluster = ways_.ranges.cluster;
    return none;
  }

  void forget(const std::string& pod_uid) {
    const auto pod = pods_.extract(pod_uid);
    if (pod && pod.mapped().cookie != 0 && on_namespace_) on_namespace_(pod.mapped().cookie, false);
  }

  Translations translations() const {
    Translations all;
    for (const auto& [address, uid] : forwards_)
      for (const AddressPool& pool : pools_)
        if (const auto to = pool.taken().find(uid);
            to != pool.taken().end() && pool.is_for_pods(address) && to->second != address)
          all[address] = to->second;
    return all;
  }

  // A table of an earlier run stays as it is.
  Status follow_forwards() { return written_ && translations() != translated_ ? write_table() : Status(); }

  Status write_table() {
    const Translations now = translations();
    Table table = pod_rules(config_.instance, ways_in_force(), host_ports_, now);
    TRY(update_table(nft_, table, written_ ? &*written_ : nullptr));
    written_ = std::move(table);
    if (now != translated_) end_flows(std::exchange(translated_, now));
    return {};
  }

  void end_flows(const Translations& before) {
    const Status ended = end_udp_flows(nft_, [&](FlowEnd asked, FlowEnd reached) {
      const auto to = translated_.find(asked.ip);
      return to != translated_.end() ? reached.ip != to->second : before.contains(asked.ip);
    });
    if (!ended)
      LOG_WARN("network", "cannot delete the UDP conntrack entries of removed pods: " << ended.error().message);
  }

  // By the link with the default route. 0: there is none now.
  int pod_mtu(const std::vector<LinkInfo>& links) {
    int mtu = config_.path_mtu;
    for (const char* outside : {"198.51.100.1", "2001:db8:ffff::1"}) {
      const auto route = links_.route_to(*IpAddress::parse(outside));
      const LinkInfo* link = route && route->index > 1 ? link_numbered(links, route->index) : nullptr;
      if (link == nullptr) continue;
      mtu = std::min(link->mtu, mtu > 0 ? mtu : 65000);
      break;
    }
    const bool over_v4 = ways_.own.empty() || of_family(ways_.own, IpAddress::v4(0)) != nullptr;
    return mtu == 0 ? 0 : mtu_inside(mtu, ways_.backend, over_v4, ways_.ranges);
  }

  Status mend_pods(const std::vector<LinkInfo>& links) {
    TRY(bridge_.set_up(ways_.ranges.own, pod_mtu(links)));
    if (const Status routed = bridge_.route_services(ways_.ranges.services); !routed)
      LOG_WARN("network", "the host may not reach cluster IPs: " << routed.error().message);
    for (auto& [uid, pod] : pods_) {
      const std::string veth = veth_of(uid);
      const auto link = std::ranges::find(links, veth, &LinkInfo::name);
      if (link != links.end() && bridge_.holds(*link)) continue;
      // Its sandbox may just have ended.
      if (auto done = bridge_.connect(veth, pod.netns_path, pod.addresses); !done)
        LOG_DEBUG("network", veth << ": " << done.error().message);
    }
    return {};
  }

  // Makes all agree with what is wanted. Where it does already nothing is written, or the kernel's word of that would
  // call it for ever. Rules come first, as they guard the tunnels.
  Status mend() {
    const std::vector<LinkInfo> links = links_.all();
    std::string trouble;
    for (const Status& step : {find_overlaps(), write_table(), mend_pods(links), between_.apply(ways_in_force(), links),
                               firewall_.admit(Admission::of(config_.instance, ways_, ports_))})
      if (!step) trouble += (trouble.empty() ? "" : "; ") + step.error().message;
    if (trouble != trouble_ && trouble.empty()) LOG_INFO("network", "the pod network is repaired");
    else if (trouble != trouble_) LOG_ERROR("network", "cannot repair the pod network: " << trouble);
    trouble_ = trouble;
    if (between_.again_ms() > 0) link_watch_->again_in(between_.again_ms());
    retry_ms_ = trouble.empty() ? 0 : std::clamp(2 * retry_ms_, kFirstRetryMs, kLastRetryMs);
    if (trouble.empty()) return {};
    link_watch_->again_in(retry_ms_);
    return internal_error(trouble);
  }

  const PodNetworkConfig config_;
  mutable std::mutex mutex_;  // guards all below
  Links links_;
  Netlink nft_;
  Bridge bridge_;
  BetweenNodes between_;
  Ways ways_;
  std::vector<Tunnel> tunnels_;  // to all nodes; ways_ lacks those that collide with a network of the host
  std::set<uint16_t> ports_;
  std::string overlap_;
  bool is_withdrawn_ = false;
  std::vector<int> links_to_pods_;  // through which the host routes to each of the node's ranges
  std::vector<Pod> test_pods_;
  std::function<void()> on_host_change_;
  bool knows_nodes_ = false;
  std::vector<AddressPool> pools_;   // of each of the node's ranges
  std::map<std::string, Pod> pods_;  // attached ones, by uid
  std::set<std::string> managing_network_;
  std::map<std::string, PodPorts> host_ports_;
  Forwards forwards_;
  Translations translated_;  // as last written
  std::optional<Table> written_;
  std::function<void(uint64_t, bool)> on_namespace_;
  std::vector<std::string> refused_;  // as last told
  std::string trouble_;
  int retry_ms_ = 0;
  std::unique_ptr<KernelWatch> link_watch_, table_watch_, route_watch_;
  HostFirewall firewall_;  // last, because its thread uses the members above
};

}  // namespace

std::string veth_name(const std::string& instance, const std::string& pod_uid, bool is_conventional) {
  char buf[16];
  if (is_conventional) {  // Six digits of base 36 fit after the longest prefix.
    const auto digits = std::to_chars(std::begin(buf), std::end(buf), fnv(pod_uid) >> 1, 36);
    return veth_prefix(instance, true) + std::string(buf, digits.ptr);
  }
  std::snprintf(buf, sizeof buf, "%08x", fnv(pod_uid));
  return veth_prefix(instance) + buf;
}

uint64_t netns_cookie(const std::string& netns_path) {
  uint64_t cookie = 0;
  auto read = [&] {
    const os::Fd fd(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    socklen_t size = sizeof cookie;
    if (getsockopt(fd.get(), SOL_SOCKET, 71 /* SO_NETNS_COOKIE */, &cookie, &size) != 0) cookie = 0;
  };
  if (netns_path.empty()) read();
  else (void)in_namespace(netns_path, read).has_value();
  return cookie;
}

Result<std::unique_ptr<PodNetwork>> PodNetwork::create(const PodNetworkConfig& config) {
  if (config.instance.size() > 4) return Error(Reason::kBadRequest, "an instance name has at most 4 characters");
  if (::access(config.state_dir.c_str(), W_OK) != 0) return errno_error(config.state_dir, errno);
  auto links = TRY(Links::open());
  auto nft = TRY(Netlink::open(NETLINK_NETFILTER));
  auto network = std::make_unique<BridgeNetwork>(config, std::move(links), std::move(nft));
  TRY(network->start());
  return std::unique_ptr<PodNetwork>(std::move(network));
}

Status remove_all(const std::string& instance) {
  Links links = TRY(Links::open());
  const std::vector<LinkInfo> all = links.all();
  // Routes by the machine's own links do not say which instance made them, so the last one removes them.
  const bool last = std::ranges::none_of(all, [&](const LinkInfo& link) {
    return link.name.starts_with("sk") && link.name.ends_with("br") && link.name != bridge_name(instance);
  });
  const std::vector<RouteEntry> routes = TRY(links.routes());
  for (const RouteEntry& route : routes)
    if (last && route.protocol == kOwnRoutes) TRY(links.remove_route(route));
  for (auto& link : all)
    if (link.name.starts_with(veth_prefix(instance)) || link.name.starts_with(veth_prefix(instance, true)))
      TRY(links.remove(link.name));
  for (auto* name : {bridge_name, vxlan_name, vxlan6_name, wireguard_name}) TRY(links.remove(name(instance)));
  Netlink nft = TRY(Netlink::open(NETLINK_NETFILTER));
  const std::vector<BaseChain> chains = TRY(base_chains(nft));
  for (const BaseChain& chain : chains)
    if (chain.table.starts_with(table_prefix(instance)))
      TRY(remove_table(nft, chain.table, chain.family == NFPROTO_BRIDGE));
  return {};
}

}  // namespace skerry::network
