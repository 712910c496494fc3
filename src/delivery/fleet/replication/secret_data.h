// Access to the Secrets in which servers keep what the next leader needs.
#pragma once

#include <string>

#include "kube/client/client.h"
#include "lib/base/strings.h"

namespace skerry::fleet {

inline constexpr char kSharedNamespace[] = "kube-system";

// Empty if the key is missing.
inline std::string secret_value(const Json& secret, const std::string& key) {
  return base64_decode(json::str(json::find(secret, "data"), key)).value_or("");
}

inline void set_secret_value(Json& secret, const std::string& key, std::string_view value) {
  secret["data"][key] = base64_encode(value);
}

// If there is none, it returns an object that has only that name.
inline Result<Json> read_or_new(client::Client& client, const api::Gvr& gvr, const std::string& name) {
  const auto found = client.get(gvr, kSharedNamespace, name);
  if (found) return (*found)->json();
  if (!found.error().is(Reason::kNotFound)) return found.error();
  Json object;
  object["metadata"]["name"] = name;
  return object;
}

inline bool is_stored_object(const Json& object) { return !json::str(object, {"metadata", "resourceVersion"}).empty(); }

// Writes what read_or_new() returned. It fails if another server has written the object since.
inline Status write_back(client::Client& client, const api::Gvr& gvr, const Json& object) {
  TRY(is_stored_object(object) ? client.update(gvr, kSharedNamespace, object)
                               : client.create(gvr, kSharedNamespace, object));
  return {};
}

}  // namespace skerry::fleet
