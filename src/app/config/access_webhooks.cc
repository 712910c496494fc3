#include "app/config/access_webhooks.h"

#include <algorithm>

#include "app/config/k3s_table.h"
#include "app/config/webhook_endpoint.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"
#include "lib/os/user_file.h"

namespace skerry::app {
namespace {

Error bad_access_setting(const std::string& name, const std::string& why) {
  return {Reason::kBadRequest, name + ": " + why};
}

template <class T>
Result<T> with_setting_name(const std::string& name, Result<T> result) {
  if (!result) return bad_access_setting(name, result.error().message);
  return result;
}

Result<std::string> one_of_values(const std::string& name, const std::string& value, const std::string& allowed) {
  if (value.empty() || !is_listed(value, allowed))
    return bad_access_setting(name, in_quotes(value) + " is not one of: " + allowed);
  return value;
}

Result<apiserver::ReviewWebhookOptions> webhook_of_flags(const Options& options, const std::string& prefix,
                                                         const Clock& clock) {
  apiserver::ReviewWebhookOptions webhook;
  webhook.endpoint =
      TRY(with_setting_name(prefix + "config-file", read_access_endpoint(options.text(prefix + "config-file"), clock)));
  webhook.version = TRY(one_of_values(prefix + "version", options.text(prefix + "version"), "v1 v1beta1"));
  return webhook;
}

// A misspelt field could weaken a policy.
Status check_known_fields(const Json& object, const std::string& known) {
  if (!object.is_object()) return Error(Reason::kBadRequest, "expected a mapping with: " + known);
  for (const auto& field : object.items()) TRY(one_of_values("unknown field", field.key(), known));
  return {};
}

// As in Kubernetes, zero selects the default.
Result<milliseconds> duration_field(const Json& webhook, const char* name, milliseconds fallback) {
  if (json::find(webhook, name).is_null()) return fallback;
  const auto duration = TRY(with_setting_name(name, parse_duration(json::str(webhook, name))));
  if (duration.count() < 0) return bad_access_setting(name, "it must not be negative");
  return duration.count() == 0 ? fallback : std::chrono::ceil<milliseconds>(duration);
}

Result<milliseconds> cache_ttl_field(const Json& webhook, const char* name, const char* enabled,
                                     milliseconds fallback) {
  if (webhook.contains(enabled) && !webhook[enabled].is_boolean())
    return bad_access_setting(enabled, "it must be true or false");
  if (!json::boolean(webhook, enabled, true)) return milliseconds(0);
  return duration_field(webhook, name, fallback);
}

Result<apiserver::WebhookAuthorizerOptions> parse_webhook_authorizer(const Json& entry, const Clock& clock) {
  TRY(check_known_fields(entry,
                         "authorizedTTL unauthorizedTTL cacheAuthorizedRequests cacheUnauthorizedRequests timeout "
                         "subjectAccessReviewVersion matchConditionSubjectAccessReviewVersion failurePolicy "
                         "connectionInfo matchConditions"));
  apiserver::WebhookAuthorizerOptions parsed;
  apiserver::ReviewWebhookOptions& webhook = parsed.webhook;
  parsed.denies_on_failure =
      TRY(one_of_values("failurePolicy", json::str(entry, "failurePolicy"), "Deny NoOpinion")) == "Deny";
  webhook.version =
      TRY(one_of_values("subjectAccessReviewVersion", json::str(entry, "subjectAccessReviewVersion"), "v1 v1beta1"));
  webhook.accepted_ttl = TRY(cache_ttl_field(entry, "authorizedTTL", "cacheAuthorizedRequests", seconds(300)));
  webhook.rejected_ttl = TRY(cache_ttl_field(entry, "unauthorizedTTL", "cacheUnauthorizedRequests", seconds(30)));
  webhook.timeout = TRY(duration_field(entry, "timeout", webhook.timeout));
  if (webhook.timeout > seconds(30)) return bad_access_setting("timeout", "it must be at most 30s");

  if (const Json& conditions = json::find(entry, "matchConditions"); !conditions.is_null() && !conditions.is_array())
    return bad_access_setting("matchConditions", "it must be a list");
  for (const Json& condition : json::list_of(entry, "matchConditions"))
    parsed.match_conditions.push_back(TRY(with_setting_name(
        "matchConditions", apiserver::compile_authorizer_condition(json::str(condition, "expression")))));

  TRY(one_of_values("connectionInfo.type", json::str(entry, {"connectionInfo", "type"}), "KubeConfigFile"));
  const std::string file = json::str(entry, {"connectionInfo", "kubeConfigFile"});
  if (!file.starts_with('/')) return bad_access_setting("kubeConfigFile", "it must be an absolute path");
  webhook.endpoint = TRY(with_setting_name("kubeConfigFile", read_access_endpoint(file, clock)));
  return parsed;
}

Result<apiserver::AuthorizerOrder> read_authorization_config(const std::string& file, const Clock& clock) {
  const std::string text = TRY(os::read_user_bytes(file, 1 << 20));
  const Json config = TRY(json::parse_yaml(text));
  if (json::str(config, "kind") != "AuthorizationConfiguration" ||
      !json::str(config, "apiVersion").starts_with("apiserver.config.k8s.io/v1"))
    return Error(Reason::kBadRequest, file + " is not an AuthorizationConfiguration of apiserver.config.k8s.io/v1");
  TRY(check_known_fields(config, "apiVersion kind authorizers"));
  apiserver::AuthorizerOrder order;
  for (const Json& entry : json::list_of(config, "authorizers")) {
    const std::string name = "authorizer " + in_quotes(json::str(entry, "name"));
    const std::string type = TRY(one_of_values(name + ": type", json::str(entry, "type"), "Node RBAC Webhook"));
    TRY(with_setting_name(name, check_known_fields(entry, type == "Webhook" ? "type name webhook" : "type name")));
    if (type == "RBAC") order.emplace_back();
    if (type == "Webhook")
      order.emplace_back(TRY(with_setting_name(name, parse_webhook_authorizer(json::find(entry, "webhook"), clock))));
  }
  if (order.empty()) return bad_access_setting("authorizers", "it needs RBAC or a Webhook");
  return order;
}

}  // namespace

Result<std::optional<apiserver::ReviewWebhookOptions>> token_webhook_of(const Options& options, const Clock& clock) {
  std::optional<apiserver::ReviewWebhookOptions> webhook;
  if (options.text("authentication-token-webhook-config-file").empty()) return webhook;
  webhook = TRY(webhook_of_flags(options, "authentication-token-webhook-", clock));
  webhook->accepted_ttl = webhook->rejected_ttl = options.duration("authentication-token-webhook-cache-ttl");
  return webhook;
}

Result<apiserver::AuthorizerOrder> authorizers_of(const Options& options, const Clock& clock) {
  const std::vector<std::string> modes = options.list("authorization-mode");
  const bool has_webhook = !options.text("authorization-webhook-config-file").empty();
  if (const std::string file = options.text("authorization-config"); !file.empty()) {
    if (has_webhook || !modes.empty())
      return bad_access_setting("authorization-config",
                                "it cannot be combined with authorization-mode or authorization-webhook-config-file");
    return with_setting_name("authorization-config", read_authorization_config(file, clock));
  }
  if (has_webhook != (std::ranges::count(modes, "Webhook") > 0))
    return bad_access_setting("authorization-mode",
                              "Webhook and authorization-webhook-config-file must be set together");
  apiserver::AuthorizerOrder order;
  for (const std::string& mode : modes) {
    TRY(one_of_values("authorization-mode", mode, "Node RBAC Webhook"));
    if (mode == "RBAC") order.emplace_back();
    if (mode != "Webhook") continue;
    apiserver::ReviewWebhookOptions webhook = TRY(webhook_of_flags(options, "authorization-webhook-", clock));
    webhook.accepted_ttl = options.duration("authorization-webhook-cache-authorized-ttl");
    webhook.rejected_ttl = options.duration("authorization-webhook-cache-unauthorized-ttl");
    order.emplace_back(apiserver::WebhookAuthorizerOptions{.webhook = std::move(webhook)});
  }
  return order;
}

}  // namespace skerry::app
