#include "delivery/fleet/hub/site_tokens.h"

#include "delivery/fleet/hub/keyring.h"
#include "delivery/fleet/hub/registrar.h"
#include "delivery/fleet/replication/secret_data.h"
#include "kube/auth/tokens.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

Result<SiteToken> requested_site_token(const Json& request, WallTime now) {
  const std::string site = json::str(request, "site");
  if (site != SiteToken::kForEnrollment &&
      !is_dns_label(site.ends_with('*') ? site.substr(0, site.size() - 1) + "0" : site))
    return Error(Reason::kBadRequest, "invalid site name " + in_quotes(site) + ": use at most 63 of a-z, 0-9 and '-'");
  const auto lifetime = TRY(parse_duration(json::str(request, "ttl", "24h")));
  const int64_t uses = json::integer(request, "uses", 1);
  if (lifetime.count() < 0 || uses < 0) return Error(Reason::kBadRequest, "--ttl and --uses cannot be negative");
  SiteToken token{.site = site};
  token.labels = json::object_or_empty(json::find(request, "labels"));
  for (const auto& label : token.labels.items())
    if (!is_qualified_name(label.key()) || !label.value().is_string() ||
        !is_label_value(label.value().get<std::string>()))
      return Error(Reason::kBadRequest, "the label " + in_quotes(label.key()) + " has an invalid key or value");
  if (lifetime.count() > 0) token.limits.expires = now + lifetime;
  if (uses > 0) token.limits.uses = uses;
  return token;
}

Result<Json> create_site_token(SiteToken token, client::Client& client, const std::string& server_dir, Random& random) {
  const auto text = auth::LimitedTokenText::make(random);
  token.limits.id = text.id;
  token.limits.hash = auth::hash_secret(text.secret, random);
  const std::string card = TRY(current_hub_card(client, server_dir));
  TRY(client.create(api::kSecrets, kSharedNamespace, token.to_secret()));
  return json::object_of("token", auth::JoinToken{auth::sha256_hex(card), "site", text.format()}.format());
}

Result<Json> list_site_tokens(client::Client& client) {
  api::Options of_type;
  of_type.field_selector = std::string("type=") + SiteToken::kType;
  const api::List secrets = TRY(client.list(api::kSecrets, kSharedNamespace, of_type));
  Json items = Json::array();
  for (const api::ObjectPtr& secret : secrets.items) {
    const auto token = SiteToken::from_secret(secret->json());
    if (!token) continue;
    Json item = json::object_of("id", token->limits.id, "site", token->site, "labels", token->labels);
    if (token->limits.expires) item["expires"] = format_rfc3339(*token->limits.expires);
    if (token->limits.uses) item["uses"] = *token->limits.uses;
    items.push_back(std::move(item));
  }
  return json::object_of("items", std::move(items));
}

}  // namespace

Result<Json> answer_token_request(const Json& request, client::Client& client, const std::string& server_dir,
                                  WallTime now, Random& random) {
  const std::string action = json::str(request, "action"), id = json::str(request, "id");
  if (action == "list") return list_site_tokens(client);
  if (action == "create") return create_site_token(TRY(requested_site_token(request, now)), client, server_dir, random);
  if (action != "delete") return Error(Reason::kBadRequest, "action must be create, list or delete");
  if (!is_dns_label(id)) return Error(Reason::kBadRequest, "invalid token " + in_quotes(id));
  TRY(client.remove(api::kSecrets, kSharedNamespace, SiteToken::secret_name(id)));
  return json::object_of();
}

}  // namespace skerry::fleet
