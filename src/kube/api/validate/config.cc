// ConfigMaps, Secrets and ServiceAccounts.
#include "kube/api/kinds.h"
#include "kube/api/validate/spot.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"
#include "lib/json/extent.h"

namespace skerry::api {
namespace {

constexpr size_t kMaxData = 1024 * 1024;

// Returns how many bytes the values have.
size_t check_config_data(const Spot& data, bool encoded) {
  size_t bytes = 0;
  for (const Spot& entry : data) {
    entry.check(config_key_problem, entry.name());
    bytes += encoded ? (entry.text().find_last_not_of('=') + 1) * 3 / 4 : entry.text().size();
  }
  return bytes;
}

// An immutable ConfigMap or Secret keeps its data and stays immutable.
void check_frozen_data(FieldErrors& errors, const Json& object, const Json& old) {
  if (!json::boolean(old, "immutable")) return;
  for (const char* key : {"immutable", "data", "binaryData"})
    if (json::find(object, key) != json::find(old, key))
      errors.forbidden(key, "field is immutable when `immutable` is set");
}

void check_registry_logins(const Spot& entry) {
  if (!entry) return entry.required();
  const auto logins = json::parse_json_body(base64_decode(entry.text()).value_or(""));
  if (!logins || !(logins->is_object() || logins->is_null()))
    entry.invalid_text("<secret contents redacted>", "must be a JSON object");
}

void check_key_pair(const Spot& certificate, const Spot& key) {
  if (!certificate) certificate.required();
  if (!key) key.required();
  auto is_pem = [](const Spot& entry) {
    return base64_decode(entry.text()).value_or("").find("-----BEGIN ") != std::string::npos;
  };
  if (!is_pem(certificate)) key.errors().warn("tls: failed to find any PEM data in certificate input");
  else if (!is_pem(key)) key.errors().warn("tls: failed to find any PEM data in key input");
}

void check_secret(const Spot& secret) {
  const Spot data = secret["data"], type = secret["type"], annotations = secret["metadata.annotations"];
  if (check_config_data(data, true) > kMaxData) secret.errors().too_long("data", kMaxData);
  if (type.is("kubernetes.io/service-account-token")) annotations.key("kubernetes.io/service-account.name").need();
  if (type.is("kubernetes.io/dockercfg")) check_registry_logins(data.key(".dockercfg"));
  if (type.is("kubernetes.io/dockerconfigjson")) check_registry_logins(data.key(".dockerconfigjson"));
  if (type.is("kubernetes.io/ssh-auth")) data.key("ssh-privatekey").need();
  if (type.is("kubernetes.io/tls")) check_key_pair(data.key("tls.crt"), data.key("tls.key"));
  if (type.is("kubernetes.io/basic-auth") && !data["username"] && !data["password"])
    for (const char* key : {"username", "password"}) data.key(key).required();
}

}  // namespace

void validate_config_map(FieldErrors& errors, const Json& object, const Json* old) {
  const Spot map(errors, "", object), data = map["data"], binary = map["binaryData"];
  if (check_config_data(data, false) + check_config_data(binary, true) > kMaxData) errors.too_long("[]", kMaxData);
  for (const Spot& entry : binary)
    if (const Spot twin = data.key(entry.name()))
      twin.invalid_text(entry.name(), "duplicate of key present in binaryData");
  if (old != nullptr) check_frozen_data(errors, object, *old);
}

void validate_secret(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_secret);
  if (old == nullptr) return;
  keep_fields(errors, object, *old, "type");
  check_frozen_data(errors, object, *old);
}

void validate_service_account(FieldErrors& errors, const Json& object, const Json* old) {
  auto enforces = [](const Json& account) {
    return json::find(account, {"metadata", "annotations", "kubernetes.io/enforce-mountable-secrets"}).is_string();
  };
  if (enforces(object) && (old == nullptr || !enforces(*old)))
    errors.warn(
        "metadata.annotations[kubernetes.io/enforce-mountable-secrets]: deprecated in v1.32+; prefer separate "
        "namespaces to isolate access to mounted secrets");
}

}  // namespace skerry::api
