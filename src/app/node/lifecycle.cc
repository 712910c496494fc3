#include "app/node/lifecycle.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <sstream>

#include "app/node/container_init.h"
#include "app/node/enrolling.h"
#include "app/node/memory.h"
#include "app/node/stop_deadline.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"
#include "lib/os/checked_file.h"
#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "lib/os/process.h"
#include "lib/os/signals.h"
#include "lib/os/socket_address.h"
#include "lib/os/sysinfo.h"
#include "lib/resolver/host_files.h"
#include "net/podnet/held_addresses.h"
#include "net/podnet/links.h"
#include "net/podnet/names.h"
#include "ops/upgrade/record.h"

namespace skerry::app {
namespace {
// No service manager watches over this stop: if it hangs the process ends, and is started anew.
constexpr unsigned kSecondsToMakeWay = 60;

std::atomic<bool> restart_is_requested{false};

std::string node_name_file(const Options& options) { return options.text("data-dir") + "/agent/node-name"; }

std::string stored_node_name(const Options& options) {
  const std::string name(trim(os::read_checked(node_name_file(options), 1024).value_or("")));
  return is_dns_subdomain(name) ? name : "";
}

}  // namespace

bool wait_for_stop(const std::function<bool()>& restarts) {
  sigset_t set = os::stop_signals();
  // Soon after the start, then every minute: a burst's memory goes back when the burst is over.
  timespec pause{5, 0};
  for (;;) {
    int got = sigtimedwait(&set, nullptr, &pause);
    if (got < 0 && errno == EAGAIN) {
      give_back_memory();
      pause.tv_sec = 60;
      continue;
    }
    if (got > 0 && got != SIGHUP) {
      note_stop_signal();
      LOG_INFO("app", "stopping on " << (got == SIGTERM ? "SIGTERM" : "SIGINT")
                                     << "; pods keep running unless the machine shuts down");
      return false;
    }
    if (got == SIGHUP && restarts && restarts()) return true;
  }
}

Ending serve_until_stopped(const Layout& layout, const std::function<bool()>& ready) {
  sigset_t set = os::stop_signals();
  const timespec pause{0, 10'000'000};
  const auto staged = [&] { return restart_is_requested || upgrade::is_staged(layout.upgrade_dir()); };
  bool stop = false, restart = false;
  while (!stop && !ready()) {
    int got = sigtimedwait(&set, nullptr, &pause);
    restart = got == SIGHUP && staged();
    stop = restart || (got > 0 && got != SIGHUP);
    if (stop && !restart) note_stop_signal();
  }
  end_cache_limits();
  if (!stop) {
    if (!os::exists(layout.trouble_file())) finish_enrollment(layout);
    // For `skerry ready`: whose readiness it is.
    if (auto told =
            os::write_file_atomic(layout.ready_file(), std::to_string(getpid()) + "\n", 0600, os::Durability::kProcess);
        !told)
      LOG_WARN("app", told.error().message);
    os::notify_service_manager("READY=1");
    restart = wait_for_stop(staged);
  }
  ::unlink(layout.ready_file().c_str());
  if (restart) ::alarm(kSecondsToMakeWay);
  else os::notify_service_manager("STOPPING=1");
  return restart ? Ending::kForUpgrade : Ending::kStopped;
}

void request_restart() {
  restart_is_requested = true;
  ::kill(::getpid(), SIGHUP);
}

bool machine_goes_down() {
  if (is_container_stopping() || os::exists(kStopPodsMarker)) return true;
  if (auto level = os::read_file("/run/openrc/softlevel", 64))
    return trim(*level) == "shutdown" || trim(*level) == "reboot";
  if (!os::is_directory("/run/systemd/system")) return false;
  os::SpawnOptions ask;
  ask.argv = {os::exists("/usr/bin/systemctl") ? "/usr/bin/systemctl" : "/bin/systemctl", "is-system-running"};
  // systemd answers late while it stops all units on a slow machine. The unit has 60 s for this and the pods.
  const ShutdownHold until_answered;
  const auto answer = os::run_command(ask, std::chrono::seconds(18));
  if (!answer) LOG_WARN("app", "cannot tell whether the machine shuts down: " << answer.error().message);
  return answer && trim(answer->output) == "stopping";
}

std::string node_name(const Options& options) {
  // A box that has taken another's place is that node, whatever it was called before.
  std::string name = os::read_file(options.text("data-dir") + "/agent/estate/name").value_or(options.text("node-name"));
  if (name.empty()) name = stored_node_name(options);
  if (!name.empty()) return to_lower(name);
  static const std::string kFirstHostName = os::system_info().hostname;  // DHCP can change it during the first start.
  return to_lower(kFirstHostName);
}

void store_node_name(const Options& options) {
  const std::string name = node_name(options);
  if (stored_node_name(options) == name) return;
  if (const Status stored = os::write_checked(node_name_file(options), name + "\n"); !stored)
    LOG_WARN("app", "cannot store the node's name: " << stored.error().message);
}

namespace {
bool is_bridge(const std::string& name) { return ::access(("/sys/class/net/" + name + "/bridge").c_str(), F_OK) == 0; }

// WireGuard and tun devices (Tailscale, OpenVPN) have no link layer.
bool is_vpn_interface(const std::string& link) {
  ifreq request{};
  link.copy(request.ifr_name, IFNAMSIZ - 1);
  const os::Fd fd(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return ::ioctl(fd.get(), SIOCGIFHWADDR, &request) == 0 && request.ifr_hwaddr.sa_family == ARPHRD_NONE;
}

struct OwnAddress {
  std::string link;
  IpAddress ip;
  bool is_single = false;  // It has no subnet, like that of a VPN or a virtual IP.
};

// A floating address may be all that an interface has left when its DHCP lease ends. It must not become the node's.
bool is_floating(const IpAddress& ip) {
  auto links = network::Links::open();
  if (!links) return false;
  return std::ranges::any_of(links->own_addresses().value_or(std::vector<network::LinkAddress>()),
                             [&](const network::LinkAddress& own) { return own.floating && own.range.address == ip; });
}

// Of the interfaces that are up; not loopback, not ours, not floating, not those that only a link knows.
std::vector<OwnAddress> own_addresses() {
  std::vector<OwnAddress> all;
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return all;
  for (ifaddrs* i = list; i != nullptr; i = i->ifa_next) {
    if (i->ifa_addr == nullptr || (i->ifa_flags & IFF_LOOPBACK) || !(i->ifa_flags & IFF_UP)) continue;
    const std::string name = i->ifa_name;
    if (network::is_skerry_link(name) || network::is_pod_veth(name)) continue;
    const char* bytes = reinterpret_cast<const char*>(i->ifa_addr);
    if (i->ifa_addr->sa_family == AF_INET)
      all.push_back(
          {name, IpAddress::from_bytes({bytes + offsetof(sockaddr_in, sin_addr), 4}),
           i->ifa_netmask != nullptr && reinterpret_cast<sockaddr_in*>(i->ifa_netmask)->sin_addr.s_addr == UINT32_MAX});
    else if (i->ifa_addr->sa_family == AF_INET6 && reinterpret_cast<sockaddr_in6*>(i->ifa_addr)->sin6_scope_id == 0)
      all.push_back({name, IpAddress::from_bytes({bytes + offsetof(sockaddr_in6, sin6_addr), 16})});
  }
  freeifaddrs(list);
  std::erase_if(all, [](const OwnAddress& own) { return is_floating(own.ip); });
  return all;
}

// On whatever interface it is, loopback among them.
bool has_address(const Layout& layout, const IpAddress& ip) {
  // One of IPv6 cannot be bound while it is still being checked, and one that is held can be.
  if (std::ranges::count(own_addresses(), ip, &OwnAddress::ip) != 0) return true;
  if (network::is_address_held(layout.run_dir, ip)) return false;
  const os::SocketAddress address(ip, 0);
  const os::Fd fd(::socket(address.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return ::bind(fd.get(), address.get(), address.size()) == 0;
}

// What this machine would send from, to outside. For IPv6 not an address that it makes up for a day.
IpAddress source_to_outside(bool v4) {
  const os::SocketAddress outside(*IpAddress::parse(v4 ? "192.0.2.1" : "2001:db8:ffff::1"), 9);  // any that is not here
  const os::Fd fd(::socket(outside.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const int lasting = 0x2;  // IPV6_PREFER_SRC_PUBLIC
  if (!v4) (void)::setsockopt(fd.get(), IPPROTO_IPV6, 72 /* IPV6_ADDR_PREFERENCES */, &lasting, sizeof lasting);
  if (::connect(fd.get(), outside.get(), outside.size()) != 0) return {};
  const IpAddress source = os::SocketAddress::of_socket(fd.get()).ip();
  const bool useless = source.first_of(8) == source.first_of(0) || (!v4 && source >= *IpAddress::parse("fe80::"));
  return useless || is_floating(source) ? IpAddress() : source;
}

// A DHCP client may take a link-local address when its lease ends.
bool is_dhcp_fallback(const IpAddress& ip, const IpAddress& before) {
  const IpRange link_local = *IpRange::parse("169.254.0.0/16");
  return before && link_local.contains(ip) && !link_local.contains(before);
}

// For a network without a gateway: that of the first interface that has one. `before`, the address of the last time, if
// any has that; where it has gone, that of a bridge (Docker's) is no successor.
IpAddress first_address(bool v4, const IpAddress& before) {
  IpAddress found;
  for (const OwnAddress& own : own_addresses()) {
    const bool may_succeed = !before || (!is_bridge(own.link) && !own.is_single && !is_vpn_interface(own.link) &&
                                         !is_dhcp_fallback(own.ip, before));
    if (own.ip.is_v4() == v4 && (own.ip == before || (!found && may_succeed))) found = own.ip;
  }
  return found;
}

IpAddress address_of_family(bool v4, const IpAddress& before) {
  if (const IpAddress ip = source_to_outside(v4); ip && !is_dhcp_fallback(ip, before)) return ip;
  const IpAddress ip = first_address(v4, before);
  // Booted without its network: pods run all the same.
  if (!ip && before) LOG_WARN("app", "this machine has no network; continuing with its last address, " << before.str());
  if (ip && ip != before)
    LOG_INFO("app", "this machine has no default route; using its address " << ip.str() << " (--node-ip says another)");
  return ip ? ip : before;
}

// One address of the interface for each family of `pods`. The addresses of the last start are preferred, so that a
// virtual IP does not become the node's, and they are kept while the interface has none (a VPN that starts later).
Result<std::vector<IpAddress>> addresses_on_interface(const std::string& link, const std::vector<IpRange>& pods,
                                                      const std::vector<IpAddress>& before) {
  const std::vector<OwnAddress> all = own_addresses();
  std::vector<IpAddress> found;
  const auto add = [&](bool v4) {
    IpAddress best;
    for (const OwnAddress& own : all)
      if (own.link == link && own.ip.is_v4() == v4 && (!best || std::ranges::count(before, own.ip) > 0)) best = own.ip;
    if (best) found.push_back(best);
  };
  for (const IpRange& range : pods) add(range.address.is_v4());
  if (found.empty()) add(true);
  if (found.empty()) add(false);
  if (!found.empty()) return found;
  std::vector<std::string> others;
  for (const OwnAddress& own : all) others.push_back(own.link + " (" + own.ip.str() + ")");
  const std::string why = "flannel-iface: the interface " + in_quotes(link) +
                          " does not exist, is down or has no address; this host has " +
                          (others.empty() ? "no other" : join(others, ", "));
  if (before.empty()) return Error(Reason::kBadRequest, why);
  LOG_WARN("app", why << ". The node keeps its last address, " << join(texts_of(before), ","));
  return before;
}

// Traffic between nodes follows node-ip, so it would bypass the VPN that flannel-iface asks for.
Status check_stays_in_vpn(const std::string& link, const std::vector<IpAddress>& node_ips) {
  if (link.empty() || !is_vpn_interface(link)) return {};
  for (const OwnAddress& own : own_addresses())
    if (own.link != link && std::ranges::count(node_ips, own.ip) > 0)
      return Error(Reason::kBadRequest, "node-ip: " + own.ip.str() + " is an address of " + own.link +
                                            ", so traffic between nodes would bypass the VPN " + link +
                                            " (flannel-iface). Remove node-ip to use the VPN, or remove flannel-iface");
  return {};
}

std::string advertised_address_file(const Layout& layout) { return layout.server_dir() + "/advertised-address"; }

std::vector<IpAddress> addresses_in_setting(const Options& options, const std::string& setting) {
  return parse_per_family<IpAddress>(options.text(setting)).value_or(std::vector<IpAddress>());
}
}  // namespace

Result<std::string> node_ip(const Options& options, const Layout& layout, const std::vector<IpRange>& pods,
                            const std::function<bool(const std::string&)>& is_unfit) {
  const std::string record = layout.agent_dir() + "/node-ip";
  std::vector<IpAddress> before, now;
  if (auto text = os::read_file(record, 128)) before = parse_per_family<IpAddress>(trim(*text)).value_or(before);
  bool remember = true;
  if (const std::string given = options.text("node-ip"); !given.empty()) {
    now = TRY(parse_per_family<IpAddress>(given));
    TRY(check_stays_in_vpn(options.text("flannel-iface"), now));
    for (const IpAddress& ip : now) {
      if (has_address(layout, ip)) continue;
      std::vector<IpAddress> here;
      for (const OwnAddress& own : own_addresses())
        if (own.ip.bits() == ip.bits()) here.push_back(own.ip);
      if (std::ranges::count(before, ip) == 0 && !here.empty())
        return Error(Reason::kBadRequest, "node-ip: this machine does not have the address " + ip.str() + "; it has " +
                                              join(texts_of(here), ", "));
      // Booted without its network: pods run all the same.
      LOG_WARN("app",
               "this machine does not have the address " << ip.str() << " (node-ip) at the moment; using it anyway");
      remember = false;
    }
  } else if (const std::string link = options.text("flannel-iface"); !link.empty()) {
    now = TRY(addresses_on_interface(link, pods, before));
  } else {
    const auto add = [&](bool v4) {
      const auto had = std::ranges::find(before, v4, &IpAddress::is_v4);
      if (const IpAddress ip = address_of_family(v4, had == before.end() ? IpAddress() : *had)) now.push_back(ip);
    };
    for (const IpRange& range : pods) add(range.address.is_v4());
    // Nodes may reach each other by another family than their pods have.
    if (now.empty()) add(true);
    if (now.empty()) add(false);
    if (now.empty()) return Error(Reason::kServiceUnavailable, "this machine has no address; set one with --node-ip");
  }
  const std::string text = join(texts_of(now), ",");
  if (is_unfit && is_unfit(text)) return Error(Reason::kServiceUnavailable, text + " cannot be the node's address");
  if (remember && now != before)
    if (auto kept = os::write_file_atomic(record, text + "\n", 0600); !kept) LOG_WARN("app", kept.error().message);
  return text;
}

void note_advertised_address(const Options& options, const Layout& layout) {
  const std::string given = options.text("advertise-address"), file = advertised_address_file(layout);
  if (given.empty() || os::read_file(file, 128).value_or("") == given) return;
  if (!std::ranges::all_of(addresses_in_setting(options, "advertise-address"), std::bind_front(has_address, layout)))
    return;
  if (const Status kept = os::write_file_atomic(file, given, 0600); !kept) LOG_WARN("app", kept.error().message);
}

std::vector<std::string> stale_address_settings(const Options& options, const Layout& layout) {
  std::vector<std::string> settings{"node-ip", "bind-address"}, stale;
  if (os::read_file(advertised_address_file(layout), 128).value_or("") == options.text("advertise-address"))
    settings.emplace_back("advertise-address");
  for (const std::string& setting : settings)
    for (const IpAddress& ip : addresses_in_setting(options, setting)) {
      if (has_address(layout, ip)) continue;
      std::vector<IpAddress> here;
      for (const OwnAddress& own : own_addresses())
        if (own.ip.bits() == ip.bits()) here.push_back(own.ip);
      if (!here.empty())
        stale.push_back(setting + " is " + ip.str() + ", but this machine has " + join(texts_of(here), ", "));
    }
  return stale;
}

bool has_default_route() { return source_to_outside(true) || source_to_outside(false); }

std::string resolv_conf(const Options& options) {
  std::string path = options.text("resolv-conf");
  if (!path.empty()) return path;
  const auto servers = resolver::ResolvConf::parse(os::read_file("/etc/resolv.conf").value_or("")).servers;
  const bool names_stub = std::ranges::any_of(servers, [](auto& server) { return server.str() == "127.0.0.53"; });
  constexpr const char* kResolved = "/run/systemd/resolve/resolv.conf";
  if (names_stub && ::access(kResolved, R_OK) == 0) return kResolved;
  return "/etc/resolv.conf";
}

void raise_limits() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace skerry::app
