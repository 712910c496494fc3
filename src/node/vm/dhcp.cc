#include "node/vm/dhcp.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::vm {
namespace {

constexpr size_t kClientAddressAt = 12, kYourAddressAt = 16, kHardwareAddressAt = 28, kServerNameAt = 44,
                 kCookieAt = 236, kOptionsAt = 240;
constexpr size_t kShortestPacket = 300, kLongestPacket = 548;  // Every client accepts these.
constexpr std::string_view kCookie = "\x63\x82\x53\x63";
constexpr char kBootRequest = 1, kBootReply = 2;
constexpr uint32_t kLeaseSeconds = 365 * 86400;

enum class Option : uint8_t {
  kPad = 0,
  kSubnetMask = 1,
  kRouter = 3,
  kNameServers = 6,
  kHostname = 12,
  kDomain = 15,
  kMtu = 26,
  kRequestedAddress = 50,
  kLeaseTime = 51,
  kMessageType = 53,
  kServerId = 54,
  kClientId = 61,
  kSearchDomains = 119,
  kEnd = 255
};
enum class Type : char { kDiscover = 1, kOffer = 2, kRequest = 3, kAck = 5, kNak = 6, kInform = 8 };

std::string_view find_option(std::string_view options, Option wanted) {
  while (!options.empty() && static_cast<Option>(options[0]) != Option::kEnd) {
    if (static_cast<Option>(options[0]) == Option::kPad) {
      options.remove_prefix(1);
      continue;
    }
    if (options.size() < 2) break;
    const size_t size = static_cast<unsigned char>(options[1]);
    if (options.size() < 2 + size) break;
    if (static_cast<Option>(options[0]) == wanted) return options.substr(2, size);
    options.remove_prefix(2 + size);
  }
  return {};
}

// An option that does not fit is left out.
void put_option(std::string& packet, Option option, std::string_view value) {
  if (value.empty() || value.size() > UINT8_MAX || packet.size() + 2 + value.size() >= kLongestPacket) return;
  packet += static_cast<char>(option);
  packet += static_cast<char>(value.size());
  packet += value;
}

std::string big_endian(uint32_t number, size_t size) { return IpAddress::v4(number).bytes().substr(4 - size); }

// As many whole names as fit into `space` bytes, in the encoding of DNS.
std::string encode_domains(const std::vector<std::string>& domains, size_t space) {
  std::string out;
  for (const std::string& domain : domains) {
    std::string name;
    bool is_valid = true;
    for (const std::string_view label : split(domain, '.')) {
      is_valid = is_valid && !label.empty() && label.size() < 64;
      name += static_cast<char>(label.size());
      name += label;
    }
    if (is_valid && out.size() + name.size() < space) out += name + '\0';
  }
  return out;
}

void put_configuration(std::string& packet, const Lease& lease) {
  put_option(packet, Option::kSubnetMask, IpAddress::v4(UINT32_MAX).first_of(lease.address.bits).bytes());
  put_option(packet, Option::kRouter, lease.router.bytes());
  std::string servers;
  for (const IpAddress& server : lease.name_servers)
    if (server.is_v4()) servers += server.bytes();
  put_option(packet, Option::kNameServers, servers);
  if (lease.mtu > 0) put_option(packet, Option::kMtu, big_endian(lease.mtu, 2));
  put_option(packet, Option::kHostname, lease.hostname);
  // Clients without search lists, such as older Windows, use this one.
  if (!lease.search_domains.empty()) put_option(packet, Option::kDomain, lease.search_domains.front());
  const size_t space = kLongestPacket - std::min(kLongestPacket, packet.size() + 3);
  put_option(packet, Option::kSearchDomains, encode_domains(lease.search_domains, std::min<size_t>(space, UINT8_MAX)));
}

std::optional<Type> reply_type(std::string_view request, const Lease& lease) {
  const std::string_view options = request.substr(kOptionsAt), type = find_option(options, Option::kMessageType);
  if (type.size() != 1) return std::nullopt;
  if (static_cast<Type>(type[0]) == Type::kDiscover) return Type::kOffer;
  if (static_cast<Type>(type[0]) == Type::kInform) return Type::kAck;
  if (static_cast<Type>(type[0]) != Type::kRequest) return std::nullopt;
  std::string_view wanted = find_option(options, Option::kRequestedAddress);
  if (wanted.empty()) wanted = request.substr(kClientAddressAt, 4);
  // A guest that has moved to another pod first asks for its old address.
  return wanted == lease.address.address.bytes() ? Type::kAck : Type::kNak;
}

}  // namespace

Lease lease_for(const IpRange& pod_address, const IpAddress& pod_gateway) {
  Lease lease;
  lease.address = pod_address;
  IpRange& subnet = lease.address;
  if (subnet.bits > 30) subnet.bits = 24;
  while (subnet.bits > 1 && (subnet.address == subnet.first() || subnet.address == subnet.last())) --subnet.bits;
  lease.router = pod_gateway;
  if (!subnet.contains(pod_gateway))
    lease.router = subnet.first().plus(subnet.address == subnet.first().plus(1) ? 2 : 1);
  return lease;
}

std::optional<DhcpReply> answer_dhcp(std::string_view request, const Lease& lease) {
  if (request.size() < kOptionsAt || request[0] != kBootRequest || !request.substr(kCookieAt).starts_with(kCookie))
    return std::nullopt;
  const std::optional<Type> type = reply_type(request, lease);
  if (!type) return std::nullopt;
  const std::string_view options = request.substr(kOptionsAt);
  const std::string address = lease.address.address.bytes();
  const bool grants_lease =
      *type != Type::kNak && static_cast<Type>(find_option(options, Option::kMessageType)[0]) != Type::kInform;

  DhcpReply reply;
  reply.is_broadcast = *type == Type::kNak || request.substr(kClientAddressAt, 4) != address;
  std::string& packet = reply.packet;
  packet.assign(request.substr(0, kServerNameAt));
  packet[0] = kBootReply;
  const size_t cleared_from = reply.is_broadcast ? kClientAddressAt : kYourAddressAt;
  std::fill(packet.begin() + static_cast<std::ptrdiff_t>(cleared_from), packet.begin() + kHardwareAddressAt, '\0');
  if (grants_lease) packet.replace(kYourAddressAt, 4, address);
  packet.resize(kCookieAt);
  packet += kCookie;
  put_option(packet, Option::kMessageType, std::string(1, static_cast<char>(*type)));
  put_option(packet, Option::kServerId, kDhcpServer.bytes());
  if (grants_lease) put_option(packet, Option::kLeaseTime, big_endian(kLeaseSeconds, 4));
  put_option(packet, Option::kClientId, find_option(options, Option::kClientId));  // RFC 6842
  if (*type != Type::kNak) put_configuration(packet, lease);
  packet += static_cast<char>(Option::kEnd);
  packet.resize(std::max(packet.size(), kShortestPacket));
  return reply;
}

}  // namespace skerry::vm
