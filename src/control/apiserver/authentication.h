// Authentication: who sent this HTTP request, by client certificate, bearer token or join token, or in the words of a
// proxy that is trusted with that.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control/apiserver/bearer_tokens.h"
#include "control/apiserver/front_proxy.h"
#include "control/registry/registry.h"
#include "kube/api/request.h"
#include "kube/auth/authorizer.h"
#include "lib/base/result.h"
#include "lib/http/server.h"

namespace skerry::apiserver {

class JoinCredentials;

// Whether the client certificate has expired since the handshake, by the clock that the handshake has used.
bool has_expired_certificate(const http::Request& request);

class Authentication {
 public:
  // `client_ca_pem`: whose certificates name users. `own_proxy`: the cluster's servers, which forward requests too.
  Authentication(const BearerTokens& tokens, const JoinCredentials& joining, const registry::Registry& registry,
                 const std::string& client_ca_pem, FrontProxyOptions proxy, FrontProxyOptions own_proxy)
      : tokens_(tokens),
        joining_(joining),
        registry_(registry),
        client_authorities_(http::authorities_in(client_ca_pem)),
        proxy_(std::move(proxy)),
        own_proxy_(std::move(own_proxy)) {}

  // system:anonymous where nothing is presented; Unauthorized where what is presented is wrong.
  Result<api::UserInfo> authenticate(const http::Request& request) const;
  // Whom a client certificate is for; nothing where it is not good (any more). Quick: asked on the server's loop.
  std::optional<http::Party> party_of(const http::PeerCertificate& peer) const;
  // Not a proxy's, which says nothing by itself.
  bool names_user(const http::PeerCertificate& peer) const;
  // Replaces the user where Impersonate- headers ask for it and the user may impersonate.
  static Status impersonate(const http::Request& request, const auth::Authorizer& authorizer, api::UserInfo& user);

 private:
  Result<api::UserInfo> owner_of(std::string_view token) const;

  const BearerTokens& tokens_;
  const JoinCredentials& joining_;
  const registry::Registry& registry_;
  const std::vector<std::string> client_authorities_;
  const FrontProxy proxy_, own_proxy_;
};

bool is_anonymous(const api::UserInfo& user);
// Whom a user's requests count for. The service accounts of a namespace take turns in one share: who may make one may
// make a thousand.
http::Party party_of(const api::UserInfo& user);
Error unauthorized();
// Joins the cluster: what join tokens are good for.
inline constexpr std::string_view kJoinGroup = "skerry:join";

}  // namespace skerry::apiserver
