#include "store/raft_transport/credentials.h"

#include <charconv>
#include <cinttypes>
#include <cstdio>

#include "lib/base/strings.h"

namespace skerry::peers {

Result<Credentials> issue_credentials(const auth::Authority& peer_ca, PeerName name) {
  auth::CertificateSpec spec;
  spec.common_name = "peer:" + id_text(name.cluster) + ":" + id_text(name.id);
  spec.server = spec.client = true;
  auth::KeyPair own = TRY(peer_ca.issue(spec, WallTime()));
  return Credentials{peer_ca.cert_pem(), std::move(own)};
}

std::string id_text(uint64_t id) {
  char text[17];
  std::snprintf(text, sizeof text, "%016" PRIx64, id);
  return text;
}

uint64_t parse_id(std::string_view text) {
  uint64_t id = 0;
  const char* end = text.data() + text.size();
  return text.size() == 16 && std::from_chars(text.data(), end, id, 16).ptr == end ? id : 0;
}

std::optional<PeerName> parse_peer_name(std::string_view common_name) {
  const auto parts = split(common_name, ':');
  if (parts.size() != 3 || parts[0] != "peer") return std::nullopt;
  const PeerName name{parse_id(parts[1]), parse_id(parts[2])};
  if (name.cluster == 0 || name.id == 0) return std::nullopt;
  return name;
}

}  // namespace skerry::peers
