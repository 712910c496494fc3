#include "net/podnet/wireguard.h"

#include <linux/genetlink.h>
#include <linux/wireguard.h>
#include <openssl/evp.h>

#include <algorithm>

#include "lib/base/hash.h"
#include "lib/base/random.h"
#include "lib/os/socket_address.h"
#include "net/podnet/netlink.h"

namespace skerry::network {
namespace {

constexpr uint16_t kKeepAliveSeconds = 25;  // within the half minute for which routers with NAT remember UDP

struct KernelPeer {
  std::vector<IpRange> pods;
  bool has_spoken = false, keeps_alive = false;
};

struct KernelDevice {
  std::string key;
  uint16_t port = 0;
  std::map<std::string, KernelPeer> peers;
};

Message generic(uint16_t family, uint8_t command, uint16_t flags = 0) {
  return Message(family, flags).fixed(genlmsghdr{command, 1, 0});
}

std::string_view generic_attributes(std::string_view payload) {
  return payload.substr(std::min(payload.size(), sizeof(genlmsghdr)));
}

Result<uint16_t> wireguard_family(Netlink& netlink) {
  uint16_t family = 0;
  TRY(netlink.dump(generic(GENL_ID_CTRL, CTRL_CMD_GETFAMILY).text(CTRL_ATTR_FAMILY_NAME, WG_GENL_NAME), "WireGuard",
                   [&](uint16_t, std::string_view payload) {
                     each_attr(generic_attributes(payload), [&](uint16_t type, std::string_view v) {
                       if (type == CTRL_ATTR_FAMILY_ID) family = read_as<uint16_t>(v);
                     });
                   }));
  return family;
}

IpRange read_allowed(std::string_view attributes) {
  IpRange range;
  each_attr(attributes, [&](uint16_t type, std::string_view v) {
    if (type == WGALLOWEDIP_A_IPADDR) range.address = IpAddress::from_bytes(v);
    if (type == WGALLOWEDIP_A_CIDR_MASK) range.bits = read_as<uint8_t>(v);
  });
  return range;
}

// A peer may come in several parts, each with its key first.
void read_peer(std::string_view attributes, KernelDevice& device) {
  KernelPeer* peer = nullptr;
  each_attr(attributes, [&](uint16_t type, std::string_view v) {
    if (type == WGPEER_A_PUBLIC_KEY) peer = &device.peers[std::string(v)];
    if (peer == nullptr) return;
    if (type == WGPEER_A_LAST_HANDSHAKE_TIME) peer->has_spoken = read_as<int64_t>(v) != 0;
    if (type == WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL) peer->keeps_alive = read_as<uint16_t>(v) != 0;
    if (type == WGPEER_A_ALLOWEDIPS)
      each_attr(v, [&](uint16_t, std::string_view one) { peer->pods.push_back(read_allowed(one)); });
  });
}

void read_device(std::string_view payload, KernelDevice& device) {
  each_attr(generic_attributes(payload), [&](uint16_t type, std::string_view v) {
    if (type == WGDEVICE_A_PUBLIC_KEY) device.key = v;
    if (type == WGDEVICE_A_LISTEN_PORT) device.port = read_as<uint16_t>(v);
    if (type == WGDEVICE_A_PEERS) each_attr(v, [&](uint16_t, std::string_view one) { read_peer(one, device); });
  });
}

void put_peer(Message& m, const WireGuardPeer& peer, bool with_end) {
  m.u32(WGPEER_A_FLAGS, WGPEER_F_REPLACE_ALLOWEDIPS).u16(WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL, kKeepAliveSeconds);
  if (const os::SocketAddress end(peer.end, kWireGuardPort); with_end) m.attr(WGPEER_A_ENDPOINT, end.get(), end.size());
  m.nest(WGPEER_A_ALLOWEDIPS | NLA_F_NESTED, [&](Message&) {
    for (const IpRange& pods : peer.pods)
      m.nest(NLA_F_NESTED, [&](Message&) {
        const std::string bytes = pods.address.bytes();
        m.u16(WGALLOWEDIP_A_FAMILY, pods.address.is_v4() ? AF_INET : AF_INET6);
        m.attr(WGALLOWEDIP_A_IPADDR, bytes.data(), bytes.size());
        m.u8(WGALLOWEDIP_A_CIDR_MASK, static_cast<uint8_t>(pods.bits));
      });
  });
}

}  // namespace

std::string new_private_key() { return SystemRandom().bytes(WG_KEY_LEN); }

std::string public_key_of(const std::string& private_key) {
  EVP_PKEY* pair =
      EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, unsigned_bytes(private_key), private_key.size());
  std::string key(WG_KEY_LEN, '\0');
  size_t size = key.size();
  if (pair == nullptr || EVP_PKEY_get_raw_public_key(pair, reinterpret_cast<unsigned char*>(key.data()), &size) != 1)
    key.clear();
  EVP_PKEY_free(pair);
  return key;
}

Status WireGuard::set(int index, const std::string& private_key, const std::vector<WireGuardPeer>& peers) {
  Netlink netlink = TRY(Netlink::open(NETLINK_GENERIC));
  const uint16_t family = TRY(wireguard_family(netlink));
  auto about_device = [&](uint8_t command, uint16_t flags = 0) {
    return generic(family, command, flags).u32(WGDEVICE_A_IFINDEX, static_cast<uint32_t>(index));
  };
  // Null: it is removed.
  auto set_peer = [&](const std::string& key, const WireGuardPeer* peer, bool with_end) {
    Message m = about_device(WG_CMD_SET_DEVICE);
    m.nest(WGDEVICE_A_PEERS | NLA_F_NESTED, [&](Message&) {
      m.nest(NLA_F_NESTED, [&](Message&) {
        m.attr(WGPEER_A_PUBLIC_KEY, key.data(), key.size());
        if (peer != nullptr) put_peer(m, *peer, with_end);
        else m.u32(WGPEER_A_FLAGS, WGPEER_F_REMOVE_ME);
      });
    });
    return netlink.call(m, "configure a WireGuard peer");
  };
  KernelDevice has;
  TRY(netlink.dump(about_device(WG_CMD_GET_DEVICE, NLM_F_DUMP), "read WireGuard",
                   [&](uint16_t, std::string_view payload) { read_device(payload, has); }));
  if (has.key != public_key_of(private_key) || has.port != kWireGuardPort)
    TRY(netlink.call(about_device(WG_CMD_SET_DEVICE)
                         .attr(WGDEVICE_A_PRIVATE_KEY, private_key.data(), private_key.size())
                         .u16(WGDEVICE_A_LISTEN_PORT, kWireGuardPort),
                     "WireGuard on port " + std::to_string(kWireGuardPort)));
  Status result;
  std::map<std::string, IpAddress> ends;
  for (const WireGuardPeer& peer : peers) {
    const auto found = has.peers.extract(peer.key);
    const auto told = ends_.find(peer.key);
    const bool with_end =
        peer.end && (!found || (told == ends_.end() ? !found.mapped().has_spoken : told->second != peer.end));
    Status done;
    if (!found || with_end || !found.mapped().keeps_alive ||
        !std::ranges::is_permutation(found.mapped().pods, peer.pods))
      done = set_peer(peer.key, &peer, with_end);
    if (done) ends[peer.key] = peer.end;
    else result = done;
  }
  ends_ = std::move(ends);
  for (auto& stranger : has.peers) TRY(set_peer(stranger.first, nullptr, false));
  return result;
}

}  // namespace skerry::network
