#include "control/apiserver/bearer_tokens.h"

#include <algorithm>

#include "kube/auth/authorizer.h"
#include "kube/auth/bootstrap_token.h"

namespace skerry::apiserver {

Result<BearerTokens::Owner> BearerTokens::authenticate(std::string_view token,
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
