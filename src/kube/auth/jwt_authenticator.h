// JwtAuthenticator: whom the tokens of one OpenID Connect provider are for.
//
// It is configured by a JWTAuthenticator of Kubernetes' AuthenticationConfiguration, which the older --oidc-* settings
// are made into (app/config/authentication_settings.h). Pure: the provider's keys are fetched by others and given.
// Immutable, thread-safe.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "kube/api/request.h"
#include "kube/auth/jwt.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::auth {

class JwtAuthenticator {
 public:
  // BadRequest names the field that is wrong: "issuer.url: ...". `algorithms` empty: all that there are.
  static Result<JwtAuthenticator> create(const Json& config, std::vector<std::string> algorithms = {});

  const std::string& issuer() const;
  const std::string& first_audience() const;
  const std::string& discovery_url() const;  // what tells where the provider's keys are
  const std::string& ca_pem() const;         // of its servers; empty: the system's

  // Unauthorized, and why, where the token is not good. Groups and claims that the provider keeps elsewhere
  // ("distributed") are not looked up: no request waits for another server.
  Result<api::UserInfo> authenticate(const Jwt& token, const std::vector<JwtKey>& keys, const Clock& clock) const;

 private:
  struct Config;
  explicit JwtAuthenticator(std::shared_ptr<const Config> config) : config_(std::move(config)) {}
  std::shared_ptr<const Config> config_;
};

}  // namespace skerry::auth
