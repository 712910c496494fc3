#include "delivery/fleet/hub/identity.h"

#include "kube/auth/openssl.h"
#include "lib/os/files.h"

namespace skerry::fleet {

constexpr char kHubSigningKey[] = "/tls/hub-signing.key";

bool HubIdentity::exists(const std::string& server_dir) { return os::exists(server_dir + kHubSigningKey); }

Result<HubIdentity> HubIdentity::open(const std::string& server_dir) {
  auth::Authority authority = TRY(auth::Authority::load_or_create(server_dir + "/tls/hub-ca", "skerry-hub-ca"));
  const std::string pem = TRY(auth::load_or_create_private_key(server_dir + kHubSigningKey));
  auth::KeyPtr key = TRY(auth::parse_private_key(pem));
  const auto public_keys = TRY(auth::JwtKey::from_pem(pem));
  Json card;
  card["authority"] = authority.cert_pem();
  card["keys"].push_back(public_keys.front().public_jwk());
  return HubIdentity{std::move(authority), std::move(key), json::dump(card)};
}

}  // namespace skerry::fleet
