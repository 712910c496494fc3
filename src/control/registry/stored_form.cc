#include "control/registry/stored_form.h"

#include "kube/api/mesh.h"
#include "lib/json/json.h"
#include "lib/json/scan.h"

namespace skerry::registry {
namespace {

constexpr std::string_view kPolicies = "authorizationpolicies.security.istio.io";

// The members that differ. Stored objects are recognized by them, so the texts must not change.
Json served_members() { return {{"status", "True"}, {"reason", nullptr}, {"message", nullptr}}; }
Json stored_members() {
  return {{"status", "Unknown"},
          {"reason", "ServerWithoutMesh"},
          {"message", "this server has no mesh. While it leads, the policy is not enforced"}};
}
// For a status that a client has copied from a server of the other kind. The mesh controller then sets it again.
Json unconfirmed_members() { return {{"status", "Unknown"}, {"reason", "Unconfirmed"}, {"message", nullptr}}; }

bool has_members(const Json& condition, const Json& members) {
  for (const auto& [name, value] : members.items())
    if (json::find(condition, name) != value) return false;
  return true;
}

// Only the status is encoded again, so all other bytes stay as they are.
Bytes replace_members(Bytes object, const Json& from, const Json& to) {
  const std::string_view text = *object;
  const size_t begin = json::find_value(text, "status");
  const size_t end = begin == std::string_view::npos ? begin : json::skip_value(text, begin);
  if (end == std::string_view::npos) return object;
  Json status = json::parse_json(text.substr(begin, end - begin)).value_or(Json());
  if (!json::find(status, "conditions").is_array()) return object;
  for (Json& condition : status["conditions"]) {
    if (json::str(condition, "type") != api::mesh::kEnforcedCondition) continue;
    if (has_members(condition, from)) condition.merge_patch(to);
    else if (has_members(condition, to)) condition.merge_patch(unconfirmed_members());
    else continue;
    return make_bytes(std::string(text.substr(0, begin)).append(json::dump(status)).append(text.substr(end)));
  }
  return object;
}

}  // namespace

Bytes to_stored_form(std::string_view collection, Bytes object) {
  if (collection != kPolicies) return object;
  return replace_members(std::move(object), served_members(), stored_members());
}

Bytes from_stored_form(std::string_view collection, Bytes object) {
  if (collection != kPolicies) return object;
  return replace_members(std::move(object), stored_members(), served_members());
}

}  // namespace skerry::registry
