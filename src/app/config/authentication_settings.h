// AuthenticationSettings: whom the API server believes, as the settings and the files they name say it.
#pragma once

#include <string>
#include <vector>

#include "app/config/options.h"
#include "control/apiserver/front_proxy.h"
#include "kube/auth/jwt_authenticator.h"
#include "kube/auth/static_tokens.h"
#include "kube/auth/tokens.h"
#include "lib/base/result.h"

namespace skerry::app {

struct AuthenticationSettings {
  std::string issuer;  // of tokens for service accounts
  auth::TokenTrust trust;
  auth::StaticTokens tokens;
  std::vector<auth::JwtAuthenticator> providers;
  apiserver::FrontProxyOptions front_proxy;
};

// Reads the files, too. BadRequest, beginning with the setting's name, for the first one that cannot work.
Result<AuthenticationSettings> authentication_settings(const Options& options);

}  // namespace skerry::app
