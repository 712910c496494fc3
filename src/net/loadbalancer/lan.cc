#include "net/loadbalancer/lan.h"

#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>

namespace skerry::balancer {
namespace {

constexpr uint32_t kMarkPrefix = 0x5b000000, kMarkHash = 0xffffff;

network::Message address_message(uint16_t type, uint16_t flags, const IpAddress& address, int link) {
  ifaddrmsg head{};
  head.ifa_family = address.is_v4() ? AF_INET : AF_INET6;
  head.ifa_prefixlen = static_cast<uint8_t>(address.bits());
  head.ifa_index = static_cast<uint32_t>(link);
  const std::string bytes = address.bytes();
  network::Message message(type, NLM_F_REQUEST | flags);
  message.fixed(head).attr(IFA_LOCAL, bytes.data(), bytes.size()).attr(IFA_ADDRESS, bytes.data(), bytes.size());
  return message;
}

}  // namespace

Result<Lan> Lan::open(const std::string& instance, Owner owner) {
  uint32_t hash = 0;
  for (char c : owner == Owner::kServer ? instance + "/server" : instance) hash = hash * 41 + static_cast<uint8_t>(c);
  return Lan(TRY(network::Netlink::open(NETLINK_ROUTE)), kMarkPrefix | (hash & kMarkHash));
}

int Lan::Addresses::link_to(const IpAddress& address) const {
  int link = 0, longest = -1;
  for (const auto& [network, index] : networks) {
    if (network.address == address) return 0;
    if (network.contains(address) && network.bits > longest) link = index, longest = network.bits;
  }
  return link;
}

Result<Lan::Addresses> Lan::look() {
  Addresses found;
  network::Message ask(RTM_GETADDR, NLM_F_REQUEST | NLM_F_DUMP);
  TRY(netlink_.dump(ask.fixed(ifaddrmsg{}), "list addresses", [&](uint16_t, std::string_view payload) {
    ifaddrmsg head{};
    if (payload.size() < sizeof head) return;
    std::memcpy(&head, payload.data(), sizeof head);
    IpAddress address;
    uint32_t metric = 0;
    network::each_attr(payload.substr(sizeof head), [&](uint16_t type, std::string_view value) {
      if (type == IFA_LOCAL || (type == IFA_ADDRESS && !address)) address = IpAddress::from_bytes(value);
      if (type == IFA_RT_PRIORITY && value.size() == sizeof metric) std::memcpy(&metric, value.data(), sizeof metric);
    });
    const int link = static_cast<int>(head.ifa_index);
    if (!address) return;
    if (metric == mark_) found.ours[address] = link;
    else if (head.ifa_scope == RT_SCOPE_UNIVERSE && (metric & ~kMarkHash) != kMarkPrefix)
      found.networks.push_back({{address, head.ifa_prefixlen}, link});
  }));
  network::Message routes(RTM_GETROUTE, NLM_F_REQUEST | NLM_F_DUMP);
  TRY(netlink_.dump(routes.fixed(rtmsg{}), "list routes", [&](uint16_t, std::string_view payload) {
    if (payload.size() < sizeof(rtmsg)) return;
    network::each_attr(payload.substr(sizeof(rtmsg)), [&](uint16_t type, std::string_view value) {
      if (type == RTA_GATEWAY) found.routers.insert(IpAddress::from_bytes(value));
    });
  }));
  return found;
}

Status Lan::put(const IpAddress& address, int link, seconds lifetime) {
  ifa_cacheinfo times{};
  times.ifa_valid = lifetime.count() == 0 ? UINT32_MAX : static_cast<uint32_t>(lifetime.count());
  times.ifa_prefered = address.is_v4() ? times.ifa_valid : 0;  // IPv6 does not choose a deprecated one as a source
  auto message = address_message(RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, address, link);
  message.attr(IFA_CACHEINFO, &times, sizeof times).u32(IFA_RT_PRIORITY, mark_);
  return netlink_.call(message.u32(IFA_FLAGS, IFA_F_NODAD | IFA_F_NOPREFIXROUTE), "add " + address.str());
}

Status Lan::remove(const IpAddress& address, int link) {
  return netlink_.call(address_message(RTM_DELADDR, 0, address, link), "remove " + address.str());
}

Status remove_addresses(const std::string& instance) {
  TRY(remove_addresses(instance, Owner::kNode));
  return remove_addresses(instance, Owner::kServer);
}

Status remove_addresses(const std::string& instance, Owner owner) {
  Lan lan = TRY(Lan::open(instance, owner));
  const Lan::Addresses found = TRY(lan.look());
  for (const auto& [address, link] : found.ours) TRY(lan.remove(address, link));
  return {};
}

}  // namespace skerry::balancer
