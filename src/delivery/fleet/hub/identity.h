// HubIdentity: by what sites know their hub. Its files stand beside the server's certificates, so snapshots have them.
#pragma once

#include <memory>
#include <string>

#include "kube/auth/certificates.h"
#include "kube/auth/jwt.h"

namespace skerry::fleet {

struct HubIdentity {
  // Makes what is not there.
  static Result<HubIdentity> open(const std::string& server_dir);
  static bool exists(const std::string& server_dir);

  auth::Authority authority;        // of the sites' port alone
  std::shared_ptr<EVP_PKEY> key{};  // signs orders
  std::string card{};               // the public halves: {"authority": PEM, "keys": [JWK]}. Tokens have its SHA-256
};

}  // namespace skerry::fleet
