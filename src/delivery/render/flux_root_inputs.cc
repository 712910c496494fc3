#include "delivery/render/flux_root_inputs.h"

#include "delivery/render/flux.h"
#include "delivery/render/flux_options.h"
#include "delivery/render/objects.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"

namespace skerry::render {
namespace {

Result<Json> find_live_input(const Cluster& cluster, const std::string& kind, const std::string& ns,
                             const std::string& name) {
  if (!cluster.lookup || name.empty()) return Json::object();
  return cluster.lookup("v1", kind, ns, name);
}

// A value that is still encrypted is not base64, and stays as it is.
Json decoded_input_data(const Json& object) {
  Json data = json::object_or_empty(json::find(object, "data"));
  if (json::str(object, "kind") != "Secret") return data;
  for (Json& value : data)
    if (value.is_string()) value = base64_decode(value.get<std::string>()).value_or(value.get<std::string>());
  data.update(json::object_or_empty(json::find(object, "stringData")));
  return data;
}

// The data that a ConfigMap or Secret will have once `objects` are applied with `variables`.
Result<Json> data_after_apply(const Json& reference, const std::vector<Json>& objects, const Json& variables,
                              const Cluster& cluster) {
  const std::string kind = json::str(reference, "kind"), ns = json::str(reference, "namespace"),
                    name = json::str(reference, "name"), identity = kind + " " + ns + "/" + name;
  if (kind != "ConfigMap" && kind != "Secret")
    return error_at("postBuild.substituteFrom", in_quotes(kind) + " is neither ConfigMap nor Secret");
  const Json live = TRY(find_live_input(cluster, kind, ns, name));
  Json data = decoded_input_data(live);
  for (const Json& object : objects) {
    if (identity_of(object) != identity) continue;
    if (live.empty() || !(is_only_created(object) || is_only_created(live)))
      data.update(decoded_input_data(TRY(substitute_flux_variables(object, variables))));
    return data;
  }
  if (live.empty() && !json::boolean(reference, "optional") && !cluster.keep_encrypted)
    return error_at("postBuild.substituteFrom", "there is no " + identity);
  return data;
}

}  // namespace

Result<std::string> flux_root_keys(const Json& kustomization, const Cluster& cluster) {
  const std::string ns = json::str(kustomization, {"metadata", "namespace"});
  const std::string name = json::str(kustomization, {"spec", "decryption", "secretRef", "name"});
  const Json secret = TRY(find_live_input(cluster, "Secret", ns, name));
  if (secret.empty() && !name.empty() && trim(cluster.age_keys).empty())
    return error_at("decryption", "there is no Secret " + ns + "/" + name);
  const Json data = decoded_input_data(secret);
  std::string keys;
  for (const auto& item : data.items()) keys += TRY(decode_user_bytes(json::str(data, item.key()))) + "\n";
  return keys;
}

Result<Json> flux_root_variables(const Json& options, const std::vector<Json>& objects, const Cluster& cluster,
                                 std::vector<std::string>& secrets) {
  Json variables = Json::object();
  // The second round expands the variables in the ConfigMaps and Secrets themselves.
  for (int round = 0; round < 2; ++round) {
    Json next = Json::object();
    for (const Json& reference : json::list_of(options, "substituteFrom")) {
      const Json data = TRY(data_after_apply(reference, objects, variables, cluster));
      next.update(data);
      if (json::str(reference, "kind") != "Secret") continue;
      for (const auto& item : data.items()) secrets.emplace_back(trim(json::str(data, item.key())));
    }
    next.update(json::object_or_empty(json::find(options, "substitute")));
    variables = TRY(normalize_flux_variables(std::move(next)));
  }
  return variables;
}

}  // namespace skerry::render
