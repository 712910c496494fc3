#include "net/podnet/held_addresses.h"

#include <algorithm>

#include "lib/base/ip_families.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::network {
namespace {

std::string held_addresses_file(const std::string& run_dir) { return run_dir + "/held-addresses"; }

std::vector<IpAddress> held_addresses(const std::string& run_dir) {
  return parse_per_family<IpAddress>(os::read_file(held_addresses_file(run_dir)).value_or(""))
      .value_or(std::vector<IpAddress>());
}

// By default, Linux answers ARP requests for local routes too. In mode 3, it answers only for addresses of interfaces.
Status restrict_arp(const std::string& run_dir, bool restricted) {
  const std::string setting = "/proc/sys/net/ipv4/conf/all/arp_ignore", marker = run_dir + "/restricted-arp";
  const std::string mode(trim(os::read_file(setting).value_or("")));
  if (!restricted) {
    if (mode == "3" && os::exists(marker)) TRY(os::write_existing(setting, "0"));
    return os::remove_file(marker);
  }
  if (mode != "0") return {};
  TRY(os::write_file_atomic(marker, "", 0600, os::Durability::kProcess));
  return os::write_existing(setting, "3");
}

}  // namespace

Status hold_missing_addresses(const std::string& run_dir, std::vector<IpAddress> addresses, int link) {
  const std::vector<IpAddress> before = held_addresses(run_dir);
  Links links = TRY(Links::open());
  const std::vector<LinkAddress> present = TRY(links.own_addresses());
  for (const LinkAddress& own : present)
    std::erase_if(addresses, [&](const IpAddress& ip) {
      return link == 0 || own.index == link ? own.range.contains(ip) : own.range.address == ip;
    });
  if (before.empty() && addresses.empty()) return {};
  for (const IpAddress& ip : before)
    if (std::ranges::count(addresses, ip) == 0) TRY(links.set_local_route(ip, /*present=*/false));
  TRY(restrict_arp(run_dir, !addresses.empty()));
  if (addresses.empty()) return os::remove_file(held_addresses_file(run_dir));
  if (addresses != before)
    TRY(os::write_file_atomic(held_addresses_file(run_dir), join(texts_of(addresses), ","), 0644,
                              os::Durability::kProcess));
  for (const IpAddress& ip : addresses) TRY(links.set_local_route(ip, /*present=*/true));
  return {};
}

bool is_address_held(const std::string& run_dir, const IpAddress& address) {
  return std::ranges::count(held_addresses(run_dir), address) > 0;
}

}  // namespace skerry::network
