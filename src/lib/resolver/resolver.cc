#include "lib/resolver/resolver.h"

#include <unistd.h>

#include <algorithm>
#include <map>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/resolver/mdns.h"

namespace skerry::resolver {
namespace {

constexpr milliseconds kMdnsBeforeDns{300}, kMdnsAfterDns{2000};
constexpr milliseconds kDnsWithFallback{3000}, kLongestQuery{30'000};

bool is_host_name(std::string_view name) {
  const auto is_label = [](std::string_view label) { return !label.empty() && label.size() <= 63; };
  const auto is_plain = [](char c) { return c > ' ' && c < 0x7f && c != '\\'; };
  return name.size() <= 253 && std::ranges::all_of(name, is_plain) && std::ranges::all_of(split(name, '.'), is_label);
}

std::string own_hostname() {
  char name[256] = {};
  ::gethostname(name, sizeof name - 1);
  return to_lower(name);
}

ResolvConf host_resolv_conf(const std::string& hostname) {
  ResolvConf conf = ResolvConf::parse(os::read_file("/etc/resolv.conf").value_or(""));
  if (conf.servers.empty()) conf.servers = default_servers();
  if (const size_t dot = hostname.find('.'); !conf.has_search && dot != std::string::npos)
    conf.searches = {hostname.substr(dot + 1)};
  return conf;
}

Lookup of_families(std::vector<Address> addresses, Families families) {
  std::erase_if(addresses, [&](auto& a) { return families == (a.ip.is_v4() ? Families::kIpv6 : Families::kIpv4); });
  return {addresses.empty() ? Lookup::Outcome::kNotFound : Lookup::Outcome::kFound, std::move(addresses)};
}

Lookup loopback_addresses(Families families) {
  return of_families({{IpAddress::v4(INADDR_LOOPBACK)}, {*IpAddress::parse("::1")}}, families);
}

Lookup own_addresses(Families families) {
  std::vector<Address> addresses;
  for (const InterfaceAddress& one : lan_addresses())
    if (!Address{one.ip}.is_link_local()) addresses.push_back({one.ip});
  const Lookup found = of_families(std::move(addresses), families);
  return found.addresses.empty() ? loopback_addresses(families) : found;
}

// Connecting a UDP socket sends nothing.
IpAddress source_for(const Address& destination) {
  const os::SocketAddress to = destination.with_port(9);
  const os::Fd fd(::socket(to.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!fd || ::connect(fd.get(), to.get(), to.size()) != 0) return {};
  return os::SocketAddress::of_socket(fd.get()).ip();
}

void sort_destinations(std::vector<Address>& addresses) {
  if (addresses.size() < 2) return;
  std::map<Address, int> ranks;
  for (const Address& address : addresses) ranks[address] = destination_rank(address, source_for(address));
  std::ranges::stable_sort(addresses, {}, [&](const Address& address) { return ranks.at(address); });
}

}  // namespace

std::vector<Address> default_servers() {
  auto servers = ResolvConf::parse(os::read_file("/run/systemd/resolve/stub-resolv.conf").value_or("")).servers;
  if (servers.empty()) servers.push_back({IpAddress::v4(INADDR_LOOPBACK)});
  return servers;
}

int destination_rank(const Address& destination, const IpAddress& source) {
  const auto is_unique_local = [](const IpAddress& ip) { return ip.first_of(7).str() == "fc00::"; };
  if (!source) return 4;
  if (destination.ip.is_v4()) return 1;
  if (destination.is_link_local()) return 3;
  return !Address{source}.is_link_local() && is_unique_local(source) == is_unique_local(destination.ip) ? 0 : 2;
}

Lookup Resolver::resolve(std::string_view name, Families families) {
  const bool absolute = name.ends_with('.');
  if (absolute) name.remove_suffix(1);
  if (!is_host_name(name)) return {};
  Lookup found = find(to_lower(name), absolute, families);
  sort_destinations(found.addresses);
  return found;
}

Lookup Resolver::find(const std::string& name, bool absolute, Families families) {
  Lookup found = of_families(find_in_hosts(os::read_file("/etc/hosts").value_or(""), name), families);
  if (!found.addresses.empty()) return found;
  if (name == "localhost" || name == "localhost.localdomain" || name.ends_with(".localhost"))
    return loopback_addresses(families);

  const std::string hostname = own_hostname(), short_name = hostname.substr(0, hostname.find('.'));
  const bool is_own = name == hostname || name == short_name || name == short_name + ".local";
  // As with nss-mdns, a longer name such as git.corp.local belongs to unicast DNS alone.
  std::optional<MdnsQuery> mdns;
  if (name.ends_with(".local") && std::ranges::count(name, '.') == 1) mdns.emplace(name, families);

  if (mdns) found = of_families(mdns->wait(kMdnsBeforeDns), families);
  if (!found.addresses.empty()) return found;
  found = search(absolute ? name + "." : name, families, hostname, mdns || is_own ? kDnsWithFallback : kLongestQuery);
  if (!found.addresses.empty()) return found;
  if (is_own) return own_addresses(families);
  if (mdns)
    if (Lookup late = of_families(mdns->wait(kMdnsAfterDns), families); !late.addresses.empty()) return late;
  return found;
}

Lookup Resolver::search(const std::string& name, Families families, const std::string& hostname, milliseconds limit) {
  const ResolvConf conf = host_resolv_conf(hostname);
  if (conf.has_option("no-aaaa") && families == Families::kBoth) families = Families::kIpv4;
  const seconds configured(std::max(conf.number("timeout").value_or(5), 1) *
                           std::max(conf.number("attempts").value_or(2), 1));
  Lookup result;
  for (const std::string& candidate : conf.candidates(name)) {
    Lookup one = unicast_.query(candidate, families, conf, std::min<milliseconds>(configured, limit));
    if (one.outcome == Lookup::Outcome::kFound || one.outcome == Lookup::Outcome::kUnreachable) return one;
    if (one.outcome == Lookup::Outcome::kServerFailure) result = std::move(one);
  }
  return result;
}

}  // namespace skerry::resolver
