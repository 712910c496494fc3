#include "kube/auth/jwt_authenticator.h"

#include <algorithm>
#include <optional>

#include "lib/base/strings.h"
#include "lib/cel/program.h"

namespace skerry::auth {
namespace {

constexpr int64_t kProviderLeewaySeconds = 60;  // for tokens that are not good yet, as clocks differ

// A value that a claim has, with something before it, or an expression makes.
struct ClaimMapping {
  std::string claim, prefix;
  std::optional<cel::Program> expression;
  bool given() const { return !claim.empty() || expression; }
};

struct ClaimRule {
  std::string claim, required;  // a claim that has to have this value, or
  std::optional<cel::Program> expression;
  std::string text, message;
};

Error bad_field(const std::string& field, const std::string& why) { return {Reason::kBadRequest, field + ": " + why}; }

Error not_him(const std::string& why) { return {Reason::kUnauthorized, "oidc: " + why}; }

// Something that is spelt wrongly would be silently without effect.
Status only_known(const Json& object, const std::string& field, std::initializer_list<std::string_view> known) {
  if (!object.is_object() && !object.is_null()) return bad_field(field, "it has to be a mapping");
  for (const auto& [key, value] : json::object_or_empty(object).items())
    if (std::find(known.begin(), known.end(), key) == known.end())
      return bad_field(field.empty() ? key : field + "." + key, "unknown field");
  return {};
}

// Claims may have any form; users always have the same.
cel::TypeRef type_of_variable(std::string_view variable) {
  using namespace cel;
  const TypeRef text = simple(Kind::kString), texts = cel::list_of(text);
  if (variable == "claims") return map_of(text, simple(Kind::kDyn));
  return object("kubernetes.UserInfo", {{"extra", "extra", map_of(text, texts)},
                                        {"groups", "groups", texts},
                                        {"uid", "uid", text},
                                        {"username", "username", text}});
}

Result<cel::Program> compile(const std::string& text, const char* variable, const std::string& field,
                             std::initializer_list<cel::Kind> kinds) {
  auto program = cel::Program::compile(text, {.variables = {{variable, type_of_variable(variable)}}});
  if (!program) return bad_field(field, "compilation failed: " + program.error().message);
  const cel::Kind kind = program->type().kind;
  if (kind != cel::Kind::kDyn && std::find(kinds.begin(), kinds.end(), kind) == kinds.end())
    return bad_field(field, "it is a " + cel::to_string(program->type()));
  return program;
}

Result<ClaimMapping> parse_mapping(const Json& config, const std::string& field, bool has_prefix,
                                   std::initializer_list<cel::Kind> kinds) {
  TRY(only_known(config, field, {"claim", "expression", has_prefix ? "prefix" : "claim"}));
  ClaimMapping mapping{json::str(config, "claim"), json::str(config, "prefix"), {}};
  const std::string expression = json::str(config, "expression");
  if (!mapping.claim.empty() && !expression.empty()) return bad_field(field, "claim and expression can't both be set");
  if (has_prefix && !mapping.claim.empty() && !json::find(config, "prefix").is_string())
    return bad_field(field + ".prefix",
                     "prefix is required when claim is set. It can be set to an empty string to "
                     "disable prefixing");
  if (!expression.empty() && !json::find(config, "prefix").is_null())
    return bad_field(field + ".prefix", "prefix can't be set when expression is set");
  if (!expression.empty()) mapping.expression = TRY(compile(expression, "claims", field + ".expression", kinds));
  return mapping;
}

Result<std::vector<ClaimRule>> parse_claim_rules(const Json& list, const std::string& field, const char* variable) {
  const bool of_claims = variable == std::string_view("claims");
  std::vector<ClaimRule> rules;
  for (const Json& config : json::array_or_empty(list)) {
    const std::string at = field + "[" + std::to_string(rules.size()) + "]";
    TRY(of_claims ? only_known(config, at, {"claim", "requiredValue", "expression", "message"})
                  : only_known(config, at, {"expression", "message"}));
    ClaimRule rule{json::str(config, "claim"),
                   json::str(config, "requiredValue"),
                   {},
                   json::str(config, "expression"),
                   json::str(config, "message")};
    if (rule.claim.empty() == rule.text.empty())
      return bad_field(at, of_claims ? "claim or expression is required, and not both" : "expression is required");
    if (!rule.text.empty()) rule.expression = TRY(compile(rule.text, variable, at + ".expression", {cel::Kind::kBool}));
    rules.push_back(std::move(rule));
  }
  return rules;
}

// What a run is worth, to `use` while it is there.
template <class Use>
auto run(const cel::Program& program, const Json& variable, const char* name, Use&& use) {
  cel::Evaluation evaluation;
  const cel::TypeRef type = type_of_variable(name);
  const cel::Value value = cel::Value::json(evaluation, variable, type.get());
  return use(evaluation, program.run(evaluation, {&value, 1}));
}

// A text, or a list of them; what is empty counts as not there.
Result<std::vector<std::string>> yield_of(const cel::Program& program, const Json& claims) {
  return run(program, claims, "claims",
             [](cel::Evaluation& e, const cel::Value& value) -> Result<std::vector<std::string>> {
               std::vector<std::string> out;
               if (value.is(cel::Kind::kNull)) return out;
               if (value.is_error()) return not_him("error evaluating an expression: " + std::string(value.text()));
               auto add = [&](const cel::Value& one) {
                 if (one.is(cel::Kind::kString) && !one.text().empty()) out.emplace_back(one.text());
                 return one.is(cel::Kind::kString);
               };
               bool fits = value.is(cel::Kind::kList) || add(value);
               if (value.is(cel::Kind::kList))
                 for (size_t i = 0; i < value.size() && fits; ++i) fits = add(value.at(e, i));
               if (!fits) return not_him("an expression must return a string or a list of strings");
               return out;
             });
}

Result<std::string> text_of_claim(const Json& claims, const std::string& name) {
  const Json& value = json::find(claims, std::string_view(name));
  if (value.is_string()) return value.get<std::string>();
  return not_him("parse claim \"" + name + "\": " + (value.is_null() ? "claim not present" : "it is not a string"));
}

Status check_rules(const std::vector<ClaimRule>& rules, const Json& variable, const char* name) {
  for (const ClaimRule& rule : rules) {
    if (!rule.claim.empty()) {
      if (TRY(text_of_claim(variable, rule.claim)) != rule.required)
        return not_him("required claim " + rule.claim + " value does not match");
      continue;
    }
    TRY(run(*rule.expression, variable, name, [&](cel::Evaluation&, const cel::Value& value) -> Status {
      if (value.is_true()) return {};
      if (value.is_error()) return not_him("error evaluating \"" + rule.text + "\": " + std::string(value.text()));
      return not_him("validation expression '" + rule.text + "' failed: " + rule.message);
    }));
  }
  return {};
}

bool has_word(const std::string& text, std::string_view word) {
  for (size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) {
    const size_t end = at + word.size();
    if (end == text.size() || !(isalnum(static_cast<unsigned char>(text[end])) || text[end] == '_')) return true;
  }
  return false;
}

bool reads_claim(const std::string& expression, const std::string& claim) {
  return has_word(expression, "claims." + claim) || has_word(expression, "claims.?" + claim);
}

// Whether the user name is an address that no expression verifies. Whoever can change that address at the provider
// would be anybody.
Result<bool> must_verify_email(const Json& config) {
  const Json& mappings = json::find(config, "claimMappings");
  const std::string username = json::str(mappings, {"username", "expression"});
  if (!reads_claim(username, "email")) return json::str(mappings, {"username", "claim"}) == "email";
  bool verified = reads_claim(username, "email_verified");
  for (const Json& extra : json::list_of(mappings, "extra"))
    verified = verified || reads_claim(json::str(extra, "valueExpression"), "email_verified");
  for (const Json& rule : json::list_of(config, "claimValidationRules"))
    verified = verified || reads_claim(json::str(rule, "expression"), "email_verified");
  // Kubernetes also refuses `claims.?email`. Commit 7a9bd3d9 accepts it, and an upgraded server has to start.
  if (verified || !has_word(username, "claims.email")) return !verified;
  return bad_field("claimMappings.username.expression",
                   "claims.email_verified must be used in claimMappings.username.expression or "
                   "claimMappings.extra[*].valueExpression or claimValidationRules[*].expression when claims.email is "
                   "used in claimMappings.username.expression");
}

Status check_url(const std::string& url, const std::string& field) {
  if (url.empty()) return bad_field(field, "URL is required");
  if (!starts_with(url, "https://") || url.size() == 8) return bad_field(field, "URL scheme must be https");
  if (url.find('@') != std::string::npos) return bad_field(field, "URL must not contain a username or password");
  if (url.find_first_of("?# ") != std::string::npos)
    return bad_field(field, "URL must not contain a query or fragment");
  return {};
}

}  // namespace

struct JwtAuthenticator::Config {
  std::string issuer, discovery_url, ca_pem;
  std::vector<std::string> audiences, algorithms;
  ClaimMapping username, groups, uid;
  std::vector<std::pair<std::string, cel::Program>> extra;
  std::vector<ClaimRule> claim_rules, user_rules;
  bool verifies_email = false;
};

Result<JwtAuthenticator> JwtAuthenticator::create(const Json& config, std::vector<std::string> algorithms) {
  TRY(only_known(config, "", {"issuer", "claimMappings", "claimValidationRules", "userValidationRules"}));
  const Json& issuer = json::find(config, "issuer");
  TRY(only_known(issuer, "issuer",
                 {"url", "discoveryURL", "certificateAuthority", "audiences", "audienceMatchPolicy"}));
  auto out = std::make_shared<Config>();
  out->issuer = json::str(issuer, "url");
  TRY(check_url(out->issuer, "issuer.url"));
  out->discovery_url = json::str(issuer, "discoveryURL");
  if (!out->discovery_url.empty()) {
    TRY(check_url(out->discovery_url, "issuer.discoveryURL"));
    if (out->discovery_url == out->issuer)
      return bad_field("issuer.discoveryURL", "discoveryURL must be different from URL");
  } else {
    out->discovery_url = out->issuer.substr(0, out->issuer.size() - (out->issuer.ends_with('/') ? 1 : 0)) +
                         "/.well-known/openid-configuration";
  }
  out->ca_pem = json::str(issuer, "certificateAuthority");
  out->audiences = json::strings(json::find(issuer, "audiences"));
  if (out->audiences.empty() || std::find(out->audiences.begin(), out->audiences.end(), "") != out->audiences.end())
    return bad_field("issuer.audiences", "at least one issuer.audiences is required, and none may be empty");
  const std::string policy = json::str(issuer, "audienceMatchPolicy");
  if ((!policy.empty() || out->audiences.size() > 1) && policy != "MatchAny")
    return bad_field("issuer.audienceMatchPolicy", "audienceMatchPolicy must be MatchAny for multiple audiences");
  for (const std::string& algorithm : algorithms)
    if (!is_signing_algorithm(algorithm)) return bad_field("signing algorithms", "unsupported: \"" + algorithm + "\"");
  out->algorithms = std::move(algorithms);

  const Json& mappings = json::find(config, "claimMappings");
  TRY(only_known(mappings, "claimMappings", {"username", "groups", "uid", "extra"}));
  using enum cel::Kind;
  out->username = TRY(parse_mapping(json::find(mappings, "username"), "claimMappings.username", true, {kString}));
  if (!out->username.given()) return bad_field("claimMappings.username", "claim or expression is required");
  out->groups =
      TRY(parse_mapping(json::find(mappings, "groups"), "claimMappings.groups", true, {kString, kList, kNull}));
  out->uid = TRY(parse_mapping(json::find(mappings, "uid"), "claimMappings.uid", false, {kString}));
  for (const Json& extra : json::list_of(mappings, "extra")) {
    const std::string at = "claimMappings.extra[" + std::to_string(out->extra.size()) + "]";
    TRY(only_known(extra, at, {"key", "valueExpression"}));
    const std::string key = json::str(extra, "key"), domain = key.substr(0, key.find('/'));
    if (key.find('/') == std::string::npos || !is_dns_subdomain(domain) || to_lower(key) != key)
      return bad_field(at + ".key", "must be a domain-prefixed path in lower case (such as example.org/foo)");
    if (domain == "kubernetes.io" || domain == "k8s.io" || domain.ends_with(".kubernetes.io") ||
        domain.ends_with(".k8s.io"))
      return bad_field(at + ".key", "k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use");
    out->extra.emplace_back(key, TRY(compile(json::str(extra, "valueExpression"), "claims", at + ".valueExpression",
                                             {kString, kList, kNull})));
  }
  out->claim_rules =
      TRY(parse_claim_rules(json::find(config, "claimValidationRules"), "claimValidationRules", "claims"));
  out->user_rules = TRY(parse_claim_rules(json::find(config, "userValidationRules"), "userValidationRules", "user"));
  out->verifies_email = TRY(must_verify_email(config));
  return JwtAuthenticator(std::move(out));
}

const std::string& JwtAuthenticator::issuer() const { return config_->issuer; }
const std::string& JwtAuthenticator::first_audience() const { return config_->audiences.front(); }
const std::string& JwtAuthenticator::discovery_url() const { return config_->discovery_url; }
const std::string& JwtAuthenticator::ca_pem() const { return config_->ca_pem; }

Result<api::UserInfo> JwtAuthenticator::authenticate(const Jwt& token, const std::vector<JwtKey>& keys,
                                                     const Clock& clock) const {
  const Config& c = *config_;
  if (token.issuer() != c.issuer) return not_him("another issuer");
  const std::string algorithm = json::str(token.header, "alg");
  if (!c.algorithms.empty() && std::find(c.algorithms.begin(), c.algorithms.end(), algorithm) == c.algorithms.end())
    return not_him("id token signed with unsupported algorithm \"" + algorithm + "\"");
  if (!verified_by(keys, token)) return not_him("failed to verify signature");
  const int64_t now = std::chrono::floor<std::chrono::seconds>(clock.now().time_since_epoch()).count();
  const auto expires = time_claim(token.claims, "exp"), begins = time_claim(token.claims, "nbf");
  if (!expires || now > *expires) return not_him("token is expired");
  if (begins && now + kProviderLeewaySeconds < *begins)
    return not_him("current time is before the nbf (not before) time");
  const auto audiences = token.audiences();
  if (std::none_of(audiences.begin(), audiences.end(), [&](const std::string& a) {
        return std::find(c.audiences.begin(), c.audiences.end(), a) != c.audiences.end();
      }))
    return not_him("it is for another audience");

  const Json& verified = json::find(token.claims, "email_verified");
  if (c.verifies_email && token.claims.contains("email") && !verified.is_null() && verified != true)
    return not_him("email not verified");

  api::UserInfo user;
  if (c.username.expression) {
    const auto name = TRY(yield_of(*c.username.expression, token.claims));
    if (name.size() == 1) user.name = name.front();
  } else {
    const std::string name = TRY(text_of_claim(token.claims, c.username.claim));
    if (!name.empty()) user.name = c.username.prefix + name;
  }
  if (user.name.empty()) return not_him("the token has no user name");
  if (c.groups.expression) {
    user.groups = TRY(yield_of(*c.groups.expression, token.claims));
  } else if (const Json& groups = json::find(token.claims, std::string_view(c.groups.claim));
             !c.groups.claim.empty() && !groups.is_null()) {
    user.groups = groups.is_string() ? std::vector{groups.get<std::string>()} : json::strings(groups);
    if (!groups.is_string() && (!groups.is_array() || user.groups.size() != groups.size()))
      return not_him("parse groups claim \"" + c.groups.claim + "\": neither a text nor a list of them");
    for (std::string& group : user.groups) group.insert(0, c.groups.prefix);
  }
  if (!c.uid.claim.empty()) user.uid = TRY(text_of_claim(token.claims, c.uid.claim));
  if (c.uid.expression)
    for (const std::string& uid : TRY(yield_of(*c.uid.expression, token.claims))) user.uid = uid;
  for (const auto& [key, expression] : c.extra)
    if (auto values = TRY(yield_of(expression, token.claims)); !values.empty()) user.extra[key] = std::move(values);
  add_credential_id(user, json::str(token.claims, "jti"));

  TRY(check_rules(c.claim_rules, token.claims, "claims"));
  if (!c.user_rules.empty()) {
    const Json who = {{"username", user.name}, {"uid", user.uid}, {"groups", user.groups}, {"extra", user.extra}};
    TRY(check_rules(c.user_rules, who, "user"));
  }
  return user;
}

}  // namespace skerry::auth
