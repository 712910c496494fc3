#include "control/apiserver/join_tokens.h"

#include <algorithm>

#include "kube/auth/bootstrap_token.h"
#include "kube/auth/k3s_password.h"

namespace skerry::apiserver {
namespace {

Error token_ended() {
  return Error(Reason::kUnauthorized, "Unauthorized: this join token does not exist, has expired or is used up");
}

}  // namespace

Result<std::string> JoinTokens::create(std::optional<std::chrono::seconds> lifetime, std::optional<int64_t> uses,
                                       std::string description) {
  auto text = auth::LimitedTokenText::make(random_);
  auth::LimitedToken token{text.id, auth::hash_secret(text.secret, random_), std::nullopt, uses,
                           std::move(description)};
  if (lifetime) token.expires = clock_.now() + *lifetime;
  TRY(client_.create(api::kSecrets, "kube-system", token.to_secret()));
  return text.format();
}

Result<std::vector<auth::LimitedToken>> JoinTokens::list() const {
  std::vector<auth::LimitedToken> out;
  api::Options options;
  options.field_selector = "type=" + std::string(auth::kLimitedTokenType);
  const api::List secrets = TRY(client_.list(api::kSecrets, "kube-system", options));
  for (const auto& secret : secrets.items)
    if (auto token = auth::LimitedToken::from_secret(secret->json())) out.push_back(std::move(*token));
  return out;
}

Status JoinTokens::remove(const std::string& id) {
  return client_.remove(api::kSecrets, "kube-system", auth::LimitedToken::secret_name(id.substr(0, id.find('.'))));
}

Status JoinTokens::check(const auth::LimitedTokenText& text) const {
  auto secret = client_.get(api::kSecrets, "kube-system", auth::LimitedToken::secret_name(text.id));
  if (!secret) return secret.error().is(Reason::kNotFound) ? token_ended() : secret.error();
  auto token = auth::LimitedToken::from_secret((*secret)->json());
  return token && token->accepts(text.secret, clock_.now()) ? Status() : token_ended();
}

bool JoinTokens::is_from_k3s(const auth::LimitedTokenText& text) const {
  const auto lookup = [&](const api::Gvr& gvr, const std::string& ns, const std::string& name) {
    return client_.get(gvr, ns, name);
  };
  const auto owner = auth::owner_of_bootstrap_token(text.format(), lookup, clock_.now());
  return owner && std::ranges::count(owner->groups, auth::kK3sNodeTokenGroup) > 0;
}

Status JoinTokens::spend(const std::string& id) {
  for (int attempt = 0; attempt < 20; ++attempt) {
    auto secret = client_.get(api::kSecrets, "kube-system", auth::LimitedToken::secret_name(id));
    if (!secret) return secret.error().is(Reason::kNotFound) ? token_ended() : secret.error();
    auto token = auth::LimitedToken::from_secret((*secret)->json());
    if (!token || token->expired(clock_.now()) || (token->uses && *token->uses <= 0)) return token_ended();
    if (!token->uses) return {};
    --*token->uses;
    Json changed = (*secret)->json();
    changed["data"] = token->to_secret()["data"];
    auto updated = client_.update(api::kSecrets, "kube-system", std::move(changed));
    if (updated) return {};
    if (!updated.error().is(Reason::kConflict))
      return updated.error();  // else another machine joined at the same moment
  }
  return Error(Reason::kServiceUnavailable, "too many machines join with this token at once; try again");
}

}  // namespace skerry::apiserver
