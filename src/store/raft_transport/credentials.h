// Credentials: who a peer is. An authority that signs nothing else says so in a certificate.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kube/auth/certificates.h"
#include "lib/base/result.h"
#include "store/raft/transport.h"

namespace skerry::peers {

struct PeerName {
  uint64_t cluster = 0;  // the incarnation: a reset makes another
  raft::MemberId id = 0;
  bool operator==(const PeerName&) const = default;
};

struct Credentials {
  std::string authority_pem;
  auth::KeyPair own;
};

// Its dates are never looked at: a peer ends by being removed, and clocks may say anything.
Result<Credentials> issue_credentials(const auth::Authority& peer_ca, PeerName name);

// Sixteen hexadecimal digits; and back, where 0 means that they are none.
std::string id_text(uint64_t id);
uint64_t parse_id(std::string_view text);
// Of a certificate's common name.
std::optional<PeerName> parse_peer_name(std::string_view common_name);

}  // namespace skerry::peers
