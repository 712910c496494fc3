// Probes of the network, made in a network namespace that ends with the probe.
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/netfilter.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <set>

#include "lib/base/ip_families.h"
#include "lib/base/strings.h"
#include "lib/os/cgroup.h"
#include "lib/os/files.h"
#include "lib/os/socket_address.h"
#include "lib/os/sysinfo.h"
#include "lib/os/tools.h"
#include "net/dns/server.h"
#include "net/podnet/host_firewall.h"
#include "net/podnet/links.h"
#include "net/podnet/modules.h"
#include "net/podnet/names.h"
#include "net/podnet/nftables.h"
#include "net/podnet/pod_network.h"
#include "net/proxy/dataplane.h"
#include "net/selftest/data_path_monitor.h"
#include "node/preflight/host_probes.h"
#include "node/preflight/host_ranges.h"

namespace skerry::app::probes {
namespace {

using network::Chain;
using network::Hook;
using network::Links;
using network::Netlink;
using network::Rule;

constexpr const char* kTable = "skerry-check";
constexpr IpRange kPods(IpAddress::v4(0x0a2a0000), 24), kCluster(IpAddress::v4(0x0a2a0000), 16);

// `f` gives a Status; in a network namespace of its own.
template <class F>
Probe tried(F&& f) {
  return apart(CLONE_NEWNET, [&]() -> Probe {
    Status done = f();
    return done ? ok() : missing(done.error().message);
  });
}

Status write_rules(const std::vector<Chain>& chains) {
  Netlink netlink = TRY(Netlink::open(NETLINK_NETFILTER));
  return network::replace_table(netlink, kTable, chains);
}

std::string kernel_setting(const std::string& path) {
  return std::string(trim(os::read_file(path, 256).value_or(std::string())));
}

}  // namespace

Probe pod_links(const HostContext&) {
  return tried([]() -> Status {
    Links links = TRY(Links::open());
    TRY(links.add_bridge("skbr", 1450));
    os::Fd ns(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
    if (!ns) return errno_error("open /proc/thread-self/ns/net", errno);
    TRY(links.add_veth("ska", "skb", ns.get(), 1450));
    auto bridge = links.find("skbr"), veth = links.find("ska");
    if (!bridge || !veth) return internal_error("the test interfaces were created but cannot be found");
    TRY(links.set_master(veth->index, bridge->index));
    TRY(links.add_address(bridge->index, kPods.address.plus(1), kPods.bits));
    return links.set_up(bridge->index);
  });
}

Probe tunnel(const HostContext&) {
  return tried([]() -> Status {
    Links links = TRY(Links::open());
    return links.add_vxlan("skvx", 1, 8472, 1450, "02:00:00:00:00:01");
  });
}

Probe masquerade(const HostContext&) {
  return tried([] {
    Chain out{"postrouting", Hook::kPostrouting, "nat", 100, {}};
    out.rules.push_back(Rule().source(kPods).destination(kCluster).accept());
    out.rules.push_back(Rule().source(kPods).masquerade());
    return write_rules({out});
  });
}

// Everything that the data plane's rules are made of.
Probe service_rules(const HostContext&) {
  return tried([]() -> Status {
    Chain in{"prerouting", Hook::kPrerouting, "nat", -100, {}}, filter{"forward", Hook::kForward, "filter", 0, {}},
        to{"backends", std::nullopt, "", 0, {}};
    to.rules.push_back(Rule().one_in(2).dnat(kPods.address.plus(2), 8080));
    to.rules.push_back(Rule()
                           .protocol(IPPROTO_TCP)
                           .destination_port(80)
                           .source_in("clients")
                           .remember_source("clients", 10800)
                           .set_mark(0x4000)
                           .dnat(kPods.address.plus(3), 8080));
    in.rules.push_back(Rule().destination_is_local().jump("backends"));
    filter.rules.push_back(Rule().mark_is(0x4000).connection_status(0x20).in_interface("lo").accept());
    filter.rules.push_back(Rule().protocol(IPPROTO_TCP).reject(IPPROTO_TCP));
    Netlink netlink = TRY(Netlink::open(NETLINK_NETFILTER));
    network::Table table{kTable, {to, in, filter}, {network::Set{"clients"}}};
    return network::update_table(netlink, table, nullptr);
  });
}

Probe service_ebpf(const HostContext& context) {
  if (context.service_proxy == "nftables") return ok("not used: service-proxy is nftables");
  return apart(CLONE_NEWNS, [&]() -> Probe {
    // A tmpfs that goes with the mount namespace, a control group that goes with the probe.
    const std::string place = "/tmp";
    if (mount("skerry-check", place.c_str(), "tmpfs", 0, "mode=0700,size=1m") != 0)
      return missing(errno_error("mount tmpfs", errno).message);
    os::Cgroups cgroups(own_cgroup_name() + "-bpf", os::read_file("/proc/self/mountinfo").value_or(std::string()));
    std::string group;
    for (auto& h : cgroups.hierarchies())
      if (h.name.empty()) group = h.mount_point + "/" + own_cgroup_name() + "-bpf";
    if (group.empty())
      return missing("cgroup v2 is not mounted",
                     "mkdir -p /sys/fs/cgroup/unified && mount -t cgroup2 none /sys/fs/cgroup/unified");
    if (mkdir(group.c_str(), 0755) != 0 && errno != EEXIST)
      return missing(errno_error("mkdir " + group, errno).message);
    auto made = proxy::make_ebpf_dataplane({group, place + "/bpf"});
    Probe out = made ? ok() : missing(made.error().message);
    if (made) made->reset();
    (void)proxy::remove_ebpf(place + "/bpf");
    rmdir(group.c_str());
    if (out.state == HostState::kOk && network::netns_cookie("") == 0)
      return missing("the kernel does not support network namespace cookies (SO_NETNS_COOKIE)");
    return out;
  });
}

Probe bridge_filter(const HostContext&) {
  if (network::has_bridge_netfilter()) return ok("on");
  if (network::can_load_bridge_netfilter()) return ok("Skerry loads the module br_netfilter");
  return missing("the module br_netfilter is not loaded, and modprobe does not find it");
}

Probe forwarding(const HostContext&) {
  constexpr const char* kFile = "/proc/sys/net/ipv4/ip_forward";
  if (kernel_setting(kFile) == "1") return ok("on");
  // Could it be switched on? Tried where it switches nothing.
  Probe writable = apart(CLONE_NEWNET, [&]() -> Probe {
    Status written = os::write_existing(kFile, "1");
    return written ? ok() : missing(written.error().message);
  });
  return writable.state == HostState::kOk ? ok("off; Skerry switches it on")
                                          : missing("off, and it cannot be switched on: " + writable.detail);
}

Probe address(const HostContext& context) {
  if (context.node_ip_given) return ok("given");
  auto links = Links::open();
  if (!links) return missing(links.error().message);
  auto route = links->route_to(IpAddress::v4(0xc0000201));  // 192.0.2.1: any outside address will do
  if (!route || !route->source) return missing("there is no default route");
  return ok(route->source.str());
}

Probe name_servers(const HostContext& context) {
  auto upstreams = dns::read_upstreams(context.resolv_conf, {});
  if (upstreams.empty()) return missing(context.resolv_conf + " names none");
  return ok(join(upstreams, ", "));
}

Probe ports(const HostContext& context) {
  for (uint16_t port : {context.api_port, context.node_port, context.peer_port}) {
    if (port == 0) continue;
    const IpAddress any = IpAddress::v4(0);
    const os::SocketAddress where(
        port != context.node_port ? IpAddress::parse(context.bind_address).value_or(any) : any, port);
    os::Fd fd(::socket(where.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (!fd) return missing(errno_error("socket", errno).message);
    int yes = 1;
    setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    if (::bind(fd.get(), where.get(), where.size()) == 0 && ::listen(fd.get(), 1) == 0) continue;
    const int err = errno;
    return missing(errno_error("port " + std::to_string(port), err).message +
                   (err == EADDRINUSE ? " (another Kubernetes?)" : ""));
  }
  return context.api_port == 0 && context.node_port == 0 ? ok("in use by the running Skerry") : ok();
}

Probe firewall(const HostContext& context) {
  const auto chains = network::read_host_chains();
  if (!chains && chains.error().is(Reason::kNotFound)) return degraded(chains.error().message, "install iptables");
  if (!chains) return ok("none detected");
  std::set<std::string> names;
  std::vector<std::string> commands;
  for (const network::FilterChain& chain : *chains) {
    if (!chain.hook || !(chain.is_firewalld() || network::place_accept_rule(*chains, chain, true).is_needed)) continue;
    if (names.insert(chain.str()).second)
      commands.push_back(network::accept_command(chain, network::bridge_name(context.layout.instance)));
  }
  if (names.empty()) return ok();
  const std::string found = join(std::vector(names.begin(), names.end()), ", ");
  if (!context.adds_firewall_rules)
    return degraded(found + " drops by default, and disable-firewall-rules is set", join(commands, " && "));
  if (names.contains("firewalld") && !os::has_tool("firewall-cmd"))
    return degraded("firewalld runs, but there is no firewall-cmd", "install firewall-cmd");
  return ok("Skerry admits pod traffic in " + found +
            ". For other nodes, open TCP 6443 on servers (and 6444 among them)");
}

Probe address_ranges(const HostContext& context) {
  const Status outside = check_host_is_outside(context.pod_ranges, context.service_ranges, context.resolv_conf);
  if (!outside) {
    const std::string& message = outside.error().message;
    const size_t effect = message.find(", which");
    return degraded(message.substr(0, effect), message.substr(message.find(". ", effect) + 2));
  }
  std::vector<std::string> all = texts_of(context.pod_ranges);
  for (const IpRange& range : context.service_ranges) all.push_back(range.str());
  return ok(join(all, ", "));
}

Probe data_path(const HostContext& context) {
  const auto fault = os::read_file(data_path_file(context.layout), 64 << 10);
  return fault ? missing(*fault) : ok("no failure reported; a node tests it when it starts");
}

}  // namespace skerry::app::probes
