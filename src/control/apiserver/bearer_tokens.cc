#include "control/apiserver/bearer_tokens.h"

#include <algorithm>

#include "kube/auth/authorizer.h"
#include "kube/auth/bootstrap_token.h"

namespace skerry::apiserver {

Result<BearerTokens::Owner> BearerTokens::authenticate(std::string_view token,
                                                       const std::vector<std::string>& audiences) const {
  Result<Owner> owner = authenticate_locally(token, audiences);
  if (owner || !webhook_ || token.empty() || !owner.error().is(Reason::kUnauthorized)) return owner;
  Result<Owner> reviewed = ask_webhook(token, audiences.empty() ? signer_.audiences() : audiences);
  if (reviewed || reviewed.error().is(Reason::kTooManyRequests)) return reviewed;
  return Error(Reason::kUnauthorized, owner.error().message + ", and " + reviewed.error().message);
}

Result<BearerTokens::Owner> BearerTokens::ask_webhook(std::string_view token,
                                                      const std::vector<std::string>& audiences) const {
  const Json status = TRY(webhook_->review(json::object_of("token", token, "audiences", audiences)));
  const Json& user = json::find(status, "user");
  Owner owner{{json::str(user, "username"), json::str(user, "uid"), json::strings(json::find(user, "groups")), {}},
              json::strings(json::find(status, "audiences"))};
  if (!json::boolean(status, "authenticated") || owner.user.name.empty())
    return Error(Reason::kUnauthorized, json::str(status, "error", "the webhook does not accept it"));
  for (const auto& extra : json::object_or_empty(json::find(user, "extra")).items())
    owner.user.extra[extra.key()] = json::strings(extra.value());
  if (owner.user.name != "system:anonymous" && !auth::in_group(owner.user, "system:unauthenticated") &&
      !auth::in_group(owner.user, "system:authenticated"))
    owner.user.groups.emplace_back("system:authenticated");
  if (owner.audiences.empty()) owner.audiences = signer_.audiences();
  std::erase_if(owner.audiences,
                [&](const std::string& audience) { return std::ranges::count(audiences, audience) == 0; });
  if (owner.audiences.empty()) return Error(Reason::kUnauthorized, "the webhook accepts it only for another audience");
  return owner;
}

Result<BearerTokens::Owner> BearerTokens::authenticate_locally(std::string_view token,
                                                               const std::vector<std::string>& audiences) const {
  if (auto user = fixed_.find(token)) return for_api(std::move(*user), audiences);
  if (auto user = auth::owner_of_bootstrap_token(token, lookup_, clock_.now()))
    return for_api(std::move(*user), audiences);
  if (!providers_.empty()) {
    const auth::Jwt jwt = TRY(auth::Jwt::parse(token));
    if (!signer_.is_issuer(jwt.issuer())) return for_api(TRY(providers_.authenticate(jwt)), audiences);
  }
  auth::ServiceAccountClaims claims = TRY(accounts_.authenticate(token, audiences));
  if (claims.kept_in_secret() && used_) used_(claims);
  return Owner{claims.user(), std::move(claims.audiences)};
}

// Who does not say for whom his tokens are means the API.
Result<BearerTokens::Owner> BearerTokens::for_api(api::UserInfo user, const std::vector<std::string>& audiences) const {
  Owner owner{std::move(user), {}};
  if (!auth::in_group(owner.user, "system:authenticated")) owner.user.groups.emplace_back("system:authenticated");
  for (const std::string& own : signer_.audiences())
    if (audiences.empty() || std::find(audiences.begin(), audiences.end(), own) != audiences.end())
      owner.audiences.push_back(own);
  if (owner.audiences.empty()) return Error(Reason::kUnauthorized, "the token is for the API alone");
  return owner;
}

}  // namespace skerry::apiserver
