// BearerTokens: whom a bearer token is for, whoever has issued it: a service account's, one of the file of tokens, a
// bootstrap token, an OpenID Connect provider's, or one that the authentication webhook accepts.
//
// Requests and TokenReviews ask here. Thread-safe. Only providers and the webhook can block.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "control/apiserver/providers.h"
#include "control/apiserver/review_webhook.h"
#include "kube/api/request.h"
#include "kube/auth/static_tokens.h"
#include "kube/auth/tokens.h"
#include "lib/base/result.h"

namespace skerry::apiserver {

class BearerTokens {
 public:
  struct Owner {
    api::UserInfo user;
    std::vector<std::string> audiences;  // that were asked for and are its own
  };
  // Told whenever a token that is kept in a Secret was used.
  using Used = std::function<void(const auth::ServiceAccountClaims&)>;

  // The signer outlives this.
  BearerTokens(const auth::TokenSigner& signer, const Clock& clock, auth::ObjectLookup lookup, auth::StaticTokens fixed,
               std::vector<auth::JwtAuthenticator> providers, Used used,
               const std::optional<ReviewWebhookOptions>& webhook = {})
      : signer_(signer),
        clock_(clock),
        lookup_(lookup),
        accounts_(signer, clock, std::move(lookup)),
        fixed_(std::move(fixed)),
        providers_(std::move(providers), clock),
        used_(std::move(used)) {
    if (webhook)
      webhook_.emplace(ReviewWebhook::Kind{"authentication.k8s.io", "TokenReview", "authenticated"}, *webhook, clock);
  }

  // Unauthorized, and why. `audiences` empty: the API's own.
  Result<Owner> authenticate(std::string_view token, const std::vector<std::string>& audiences = {}) const;

 private:
  Result<Owner> authenticate_locally(std::string_view token, const std::vector<std::string>& audiences) const;
  Result<Owner> ask_webhook(std::string_view token, const std::vector<std::string>& audiences) const;
  Result<Owner> for_api(api::UserInfo user, const std::vector<std::string>& audiences) const;

  const auth::TokenSigner& signer_;
  const Clock& clock_;
  const auth::ObjectLookup lookup_;
  const auth::TokenAuthenticator accounts_;
  const auth::StaticTokens fixed_;
  const Providers providers_;
  const Used used_;
  std::optional<ReviewWebhook> webhook_;
};

}  // namespace skerry::apiserver
