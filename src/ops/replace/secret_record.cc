#include "ops/replace/secret_record.h"

#include <utility>

#include "lib/base/strings.h"

namespace skerry::estate {

Json SecretRecord::value_in(const Json& secret, const char* key) {
  const std::string text = base64_decode(json::str(secret, {"data", key})).value_or("");
  return json::object_or_empty(json::parse_json(text).value_or(Json()));
}

Result<SecretRecord> SecretRecord::read(client::Client& client, const std::string& name, const char* key) {
  const auto found = client.get(api::kSecrets, "kube-system", name);
  if (!found && !found.error().is(Reason::kNotFound)) return found.error();
  SecretRecord record{key, found ? (*found)->json() : Json(), {}};
  record.secret["apiVersion"] = "v1";
  record.secret["kind"] = "Secret";
  record.secret["metadata"]["name"] = name;
  record.value = value_in(record.secret, key);
  return record;
}

Status SecretRecord::write(client::Client& client) const {
  Json next = secret;
  next["data"][key] = base64_encode(json::dump(value));
  const bool is_new = !next["metadata"].contains("resourceVersion");
  TRY(is_new ? client.create(api::kSecrets, "kube-system", std::move(next))
             : client.update(api::kSecrets, "kube-system", std::move(next)));
  return {};
}

void SecretRecord::set_owner(const api::Object& node) {
  Json& owner = secret["metadata"]["ownerReferences"][0];
  owner["apiVersion"] = "v1";
  owner["kind"] = "Node";
  owner["name"] = node.meta().name;
  owner["uid"] = node.meta().uid;
}

}  // namespace skerry::estate
