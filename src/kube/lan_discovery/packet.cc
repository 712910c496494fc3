#include "kube/lan_discovery/packet.h"

#include "lib/base/strings.h"

namespace skerry::lan {
namespace {

constexpr std::string_view kMagic = "SKLN";
constexpr size_t kNonceAt = 7, kPortAt = kNonceAt + kNonceBytes, kTextsAt = kPortAt + 2;

}  // namespace

std::string encode(const Packet& packet) {
  std::string out(kMagic);
  out += {1, packet.answer ? 'A' : 'Q', static_cast<char>(packet.role)};
  out += packet.nonce;
  out.resize(kPortAt);
  out += {static_cast<char>(packet.port >> 8), static_cast<char>(packet.port)};
  for (const std::string& text : {packet.cluster.substr(0, kMaxClusterBytes), packet.name.substr(0, 253)})
    out += static_cast<char>(text.size()) + text;
  if (!packet.answer) out.resize(kQuestionBytes);
  return out;
}

std::optional<Packet> decode(std::string_view bytes) {
  if (bytes.size() < kTextsAt || !bytes.starts_with(kMagic) || bytes[4] == 0) return std::nullopt;
  Packet out;
  out.answer = bytes[5] == 'A';
  if (!out.answer && (bytes[5] != 'Q' || bytes.size() < kQuestionBytes)) return std::nullopt;
  out.role = static_cast<Role>(bytes[6]);
  out.nonce = bytes.substr(kNonceAt, kNonceBytes);
  out.port =
      static_cast<uint16_t>(static_cast<uint8_t>(bytes[kPortAt]) << 8 | static_cast<uint8_t>(bytes[kPortAt + 1]));
  bytes.remove_prefix(kTextsAt);
  for (std::string* text : {&out.cluster, &out.name}) {
    if (bytes.empty() || bytes.size() <= static_cast<uint8_t>(bytes[0])) return std::nullopt;
    *text = bytes.substr(1, static_cast<uint8_t>(bytes[0]));
    bytes.remove_prefix(1 + text->size());
  }
  if (out.cluster.size() > kMaxClusterBytes) return std::nullopt;
  // They end up in logs and in paths.
  if ((out.cluster + out.name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") != std::string::npos ||
      (!out.name.empty() && !is_dns_subdomain(out.name)))
    return std::nullopt;
  return out;
}

}  // namespace skerry::lan
