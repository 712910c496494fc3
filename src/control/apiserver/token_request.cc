// serviceaccounts/<name>/token: a TokenRequest becomes a signed token.
#include <algorithm>

#include "control/apiserver/pipeline.h"
#include "control/apiserver/service_endpoints.h"
#include "control/registry/messages.h"
#include "kube/api/decode.h"
#include "kube/api/field_errors.h"
#include "kube/api/storage.h"
#include "kube/auth/node_authorizer.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {
namespace {

constexpr int64_t kDefaultSeconds = 3600;
constexpr int64_t kMinSeconds = 600;
constexpr int64_t kMaxSeconds = int64_t{1} << 32;
// What admission writes into every pod (control/admission/service_account.cc), and how long such a token serves if its
// node cannot renew it: as with Kubernetes' --service-account-extend-token-expiration. Without that a node that was cut
// off for an hour, or a clock that is set, would lock pods out until the next renewal.
constexpr int64_t kPodTokenSeconds = 3607;
constexpr int64_t kExtendedSeconds = 365 * 86400;

Status check_token_request(const api::Request& request, const Json& body, int64_t seconds) {
  api::FieldErrors errors;
  if (const std::string name = json::str(body, {"metadata", "name"}); !name.empty() && name != request.name)
    errors.invalid("metadata.name", name, "must match the service account name if specified");
  if (seconds < kMinSeconds)
    errors.invalid("spec.expirationSeconds", seconds, "may not specify a duration less than 10 minutes");
  if (seconds > kMaxSeconds)
    errors.invalid("spec.expirationSeconds", seconds, "may not specify a duration larger than 2^32 seconds");
  return errors.to_status("authentication.k8s.io", "TokenRequest", request.name);
}

// Does the CSI driver of one of the pod's volumes ask for such tokens?
bool is_audience_of_driver(const api::Object& pod, const std::string& audience, registry::Registry& registry) {
  const auto spec_of = [&](const api::Gvr& kind, const std::string& ns, const std::string& name) {
    const api::ObjectPtr object = registry.find(kind, ns, name);
    return object ? json::find(object->json(), "spec") : Json();
  };
  Json volumes = json::array_or_empty(json::find(pod.json(), {"spec", "volumes"}));
  for (const auto& claim : api::storage::claims_of_pod(pod)) {
    const Json spec = spec_of(api::kPersistentVolumeClaims, pod.meta().ns, claim.name);
    volumes.push_back(spec_of(api::kPersistentVolumes, "", json::str(spec, "volumeName")));
  }
  for (const Json& volume : volumes) {
    const Json driver = spec_of(api::storage::kCsiDrivers, "", json::str(volume, {"csi", "driver"}));
    for (const Json& asked : json::list_of(driver, "tokenRequests"))
      if (json::str(asked, "audience") == audience) return true;
  }
  return false;
}

// A node speaks for a pod only to whom the pod names, or a role lets it.
Status check_audience(const api::Request& request, const Json& pod, const std::string& audience,
                      const auth::Authorizer& authorizer) {
  for (const Json& volume : json::list_of(json::find(pod, "spec"), "volumes"))
    for (const Json& source : json::list_of(json::find(volume, "projected"), "sources"))
      if (json::str(source, {"serviceAccountToken", "audience"}) == audience) return {};
  auth::Attributes asked = auth::attributes_of(request);
  asked.verb = "request-serviceaccounts-token-audience";
  asked.resource = audience;
  asked.subresource.clear();
  if (authorizer.authorize(asked).allowed()) return {};
  return Error(Reason::kForbidden, "serviceaccounts " + in_quotes(request.name) + " is forbidden: audience " +
                                       in_quotes(audience) + " not found in pod spec volume, " + request.user.name +
                                       " is not authorized to request tokens for this audience");
}

}  // namespace

Result<api::Response> Pipeline::issue_token(api::Request& request, const Passage& passage) {
  if (request.verb != api::Verb::kCreate) return registry::wrong_method();
  auto account = p_.registry.find(api::kServiceAccounts, request.ns, request.name);
  if (!account) return object_not_found("serviceaccounts", request.name);

  api::ResourcePtr row = p_.catalog.find(request.gvr);
  const api::Subresource* sub = row->subresource("token");
  Json body = request.body.is_null() ? Json::object() : std::move(request.body);
  std::vector<std::string> warnings = request.body_warnings;
  auto validation = TRY(api::parse_field_validation(request.options.field_validation));
  TRY(api::decode(*sub->schema, sub->version, sub->kind, body, validation, warnings));
  passage.warnings.add(warnings);
  TRY(mutate({request, *row, api::Verb::kCreate, &body, nullptr, {}}, body, passage));
  Json& spec = body["spec"];
  if (!spec.is_object()) spec = Json::object();
  int64_t seconds = json::integer(spec, "expirationSeconds", kDefaultSeconds);
  TRY(check_token_request(request, body, seconds));
  spec["expirationSeconds"] = seconds;
  if (json::array_or_empty(json::find(spec, "audiences")).empty()) spec["audiences"] = p_.signer.audiences();
  TRY(validate({request, *row, api::Verb::kCreate, &body, nullptr, {}}, passage));

  auth::ServiceAccountClaims claims;
  claims.ns = request.ns;
  claims.name = request.name;
  claims.uid = account->meta().uid;
  claims.id = p_.random.uuid();
  for (const auto& audience : json::array_or_empty(json::find(spec, "audiences")))
    if (audience.is_string()) claims.audiences.push_back(audience.get<std::string>());
  std::vector<std::string> foreign = claims.audiences;
  std::erase_if(foreign,
                [&](const std::string& audience) { return std::ranges::count(p_.signer.audiences(), audience) > 0; });
  const Json ref = json::find(spec, "boundObjectRef");
  if (ref.is_object()) {
    const std::string kind = json::str(ref, "kind"), name = json::str(ref, "name"), uid = json::str(ref, "uid");
    bool is_pod = kind == "Pod", is_node = kind == "Node";
    if (!is_pod && !is_node && kind != "Secret")
      return Error(Reason::kBadRequest,
                   "cannot bind token for serviceaccount \"" + request.name + "\" to object of type /v1, Kind=" + kind);
    const api::Gvr gvr = is_pod ? api::kPods : is_node ? api::kNodes : api::kSecrets;
    auto object = p_.registry.find(gvr, is_node ? "" : request.ns, name);
    if (!object) return object_not_found(gvr.resource, name);
    if (!uid.empty() && object->meta().uid != uid)
      return Error(Reason::kConflict,
                   "Operation cannot be fulfilled on " + gvr.resource + " \"" + name +
                       "\": the UID in the bound object reference (" + uid +
                       ") does not match the UID in record. The object might have been deleted and then recreated");
    (is_pod ? claims.pod_name : is_node ? claims.node_name : claims.secret_name) = name;
    (is_pod ? claims.pod_uid : is_node ? claims.node_uid : claims.secret_uid) = object->meta().uid;
    if (is_pod) {
      const Json pod = object->json();
      if (json::str(pod, {"spec", "serviceAccountName"}) != request.name)
        return Error(Reason::kBadRequest, "cannot bind token for serviceaccount \"" + request.name +
                                              "\" to pod running with different serviceaccount name.");
      if (!auth::node_of(request.user).empty())
        for (const std::string& audience : foreign)
          if (!is_audience_of_driver(*object, audience, p_.registry))
            TRY(check_audience(request, pod, audience, p_.authorizer));
      claims.node_name = json::str(pod, {"spec", "nodeName"});
      if (auto node = claims.node_name.empty() ? nullptr : p_.registry.find(api::kNodes, "", claims.node_name))
        claims.node_uid = node->meta().uid;
    }
  }
  auto now = std::chrono::floor<std::chrono::seconds>(p_.clock.now());
  claims.issued_at = now.time_since_epoch().count();
  claims.expires_at = claims.issued_at + seconds;
  // Only the API refuses a token whose pod is gone.
  if (!claims.pod_name.empty() && seconds == kPodTokenSeconds && foreign.empty()) {
    claims.warn_after = claims.expires_at;
    claims.expires_at =
        std::chrono::floor<std::chrono::seconds>(std::max<WallTime>(now, p_.earliest)).time_since_epoch().count() +
        kExtendedSeconds;
  }
  Json& meta = body["metadata"];
  if (!meta.is_object()) meta = Json::object();
  meta["name"] = request.name;
  meta["namespace"] = request.ns;
  meta["creationTimestamp"] = format_rfc3339(now);
  const std::string signed_token = request.options.dry_run ? std::string() : TRY(p_.signer.sign(claims));
  body["status"] = {{"expirationTimestamp", format_rfc3339(now + std::chrono::seconds(seconds))},
                    {"token", signed_token}};
  api::Response response;
  response.code = 201;
  response.object = api::Object::from_json(body);
  return response;
}

}  // namespace skerry::apiserver
