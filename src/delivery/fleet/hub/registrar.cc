#include "delivery/fleet/hub/registrar.h"

#include <algorithm>

#include "delivery/fleet/hub/hub.h"
#include "kube/auth/tokens.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

std::string mark_of(const Applicant& applicant) { return applicant.name + " " + applicant.key_hash; }

Result<bool> has_secrets_for(client::Client& client, const std::string& site) {
  const api::List secrets = TRY(client.list(api::kSecrets, kSiteSecretsNamespace));
  return std::ranges::any_of(secrets.items, [prefix = site + "."](const api::ObjectPtr& secret) {
    return secret->meta().name.starts_with(prefix);
  });
}

}  // namespace

bool SiteToken::is_for(std::string_view name, bool has_site) const {
  return name == site || (!has_site && site.ends_with('*') && name.starts_with(site.substr(0, site.size() - 1)));
}

Json SiteToken::to_secret() const {
  Json secret = limits.to_secret();
  secret["type"] = kType;
  secret["metadata"]["name"] = secret_name(limits.id);
  secret["data"]["site"] = base64_encode(site);
  secret["data"]["labels"] = base64_encode(json::dump(labels));
  secret["data"]["unfinished"] = base64_encode(unfinished);
  return secret;
}

std::optional<SiteToken> SiteToken::from_secret(Json secret) {
  if (json::str(secret, "type") != kType) return std::nullopt;
  const std::string name = json::str(secret, {"metadata", "name"});
  secret["type"] = auth::kLimitedTokenType;
  secret["metadata"]["name"] = auth::LimitedToken::secret_name(name.substr(0, name.find('.')));
  const auto value = [&](const char* key) { return base64_decode(json::str(secret, {"data", key})).value_or(""); };
  const auto limits = auth::LimitedToken::from_secret(secret);
  const auto labels = json::parse_json(value("labels"));
  if (!limits || !labels || !labels->is_object()) return std::nullopt;
  return SiteToken{*limits, value("site"), *labels, value("unfinished")};
}

Status Registrar::admit(const Applicant& applicant) {
  const std::string& name = applicant.name;
  const auto found = client_.get(sites_gvr(), "", name);
  if (!found && !found.error().is(Reason::kNotFound)) return found.error();
  Json site = found ? (*found)->json() : Json();
  const std::string known = json::str(site, {"spec", "keyHash"});
  const bool revoked = json::boolean(site, {"spec", "revoked"});
  if (auth::equal_secrets(known, applicant.key_hash))
    return revoked ? Status(Error(Reason::kForbidden, "site " + name + " is revoked")) : Status();

  // Without a token nobody learns which names there are.
  SiteToken token = TRY(token_of(applicant));
  if (!token.is_for(name, false)) return Error(Reason::kForbidden, "the token is for " + token.site + ", not " + name);
  if (!revoked && known.empty() && !token.is_for(name, found || TRY(has_secrets_for(client_, name))))
    return Error(Reason::kForbidden, "the name " + name +
                                         " is taken by a Site or Secret that was created in advance, which a wildcard "
                                         "token cannot claim. Use the token from `skerry hub token create " +
                                         name + "`");
  if (revoked || !known.empty())
    return Error(Reason::kForbidden, "the name " + name +
                                         " is taken. To replace that site's machine, run `skerry hub reset " + name +
                                         "` and create a token for this name");
  if (!token.limits.uses) return write_site(applicant, token, std::move(site));

  const std::lock_guard lock(counting_);
  token = TRY(token_of(applicant));
  --*token.limits.uses;
  token.unfinished = mark_of(applicant);
  TRY(save(token));
  TRY(write_site(applicant, token, std::move(site)));
  token.unfinished.clear();
  return save(token);
}

Result<SiteToken> Registrar::token_of(const Applicant& applicant) {
  const Error ended(Reason::kUnauthorized,
                    "this site's key is not known, and its token does not exist, has expired or is used up: create "
                    "another with `skerry hub token create`");
  const auto text = auth::LimitedTokenText::parse(applicant.token);
  if (!text) return ended;
  const auto secret = client_.get(api::kSecrets, "kube-system", SiteToken::secret_name(text->id));
  if (!secret) return secret.error().is(Reason::kNotFound) ? ended : secret.error();
  auto token = SiteToken::from_secret((*secret)->json());
  if (token && token->limits.uses && token->unfinished == mark_of(applicant)) ++*token->limits.uses;
  if (!token || !token->limits.accepts(text->secret, clock_.now())) return ended;
  return std::move(*token);
}

Status Registrar::save(const SiteToken& token) {
  TRY(client_.update(api::kSecrets, "kube-system", token.to_secret()));
  return {};
}

// Of two that come for one name at once, the store lets one win.
Status Registrar::write_site(const Applicant& applicant, const SiteToken& token, Json site) {
  const bool is_new = site.is_null();
  Json told;
  told["apiVersion"] = sites_gvr().api_version();
  told["kind"] = "Site";
  told["metadata"]["name"] = applicant.name;
  told["metadata"]["labels"] = token.labels;
  told["spec"] = applicant.spec;
  if (!is_new) told.merge_patch(site);
  told["spec"]["keyHash"] = applicant.key_hash;
  TRY(is_new ? client_.create(sites_gvr(), "", std::move(told)) : client_.update(sites_gvr(), "", std::move(told)));
  LOG_INFO("hub", "site " << applicant.name << " has registered with token " << token.limits.id);
  return {};
}

}  // namespace skerry::fleet
