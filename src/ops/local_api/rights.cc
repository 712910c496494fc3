#include "ops/local_api/rights.h"

#include <algorithm>

#include "kube/auth/bundle.h"
#include "kube/auth/certificates.h"
#include "kube/auth/rbac.h"
#include "kube/kubeconfig/proof.h"
#include "lib/base/strings.h"

namespace skerry::onsite {
namespace {

constexpr std::string_view kShownKinds =
    "* pods configmaps services endpointslices nodes events deployments replicasets daemonsets statefulsets "
    "controllerrevisions persistentvolumes";

bool is_person(const Json& subject) {
  const std::string name = json::str(subject, "name");
  return json::str(subject, "kind") != "ServiceAccount" && !name.starts_with("skerry:") &&
         (!name.starts_with("system:") || name == "system:authenticated");
}

}  // namespace

Result<api::UserInfo> signer_of(const std::string& certificate, std::string_view purpose, std::string_view text,
                                std::string_view signature, const std::string& authorities, WallTime now) {
  const auto wrong = [](const char* why) { return Error(Reason::kUnauthorized, why); };
  // Whatever stood before it might be read as another certificate by one of those that look at it below.
  if (!certificate.starts_with("-----BEGIN CERTIFICATE-----") || !auth::signed_by_one_of(certificate, authorities))
    return wrong("the client certificate is not one of this cluster");
  const auto info = auth::parse_certificate(certificate);
  if (!info || info->ca || (info->server && !info->client) || info->common_name.empty() ||
      info->common_name.starts_with("system:node:"))
    return wrong("the client certificate is not a person's");
  if (info->not_after < now) return wrong("the client certificate has expired");
  if (!kubeconfig::is_signed(certificate, purpose, text, signature))
    return wrong("the signature is not by the key of the client certificate");
  api::UserInfo user{info->common_name, info->uid, info->organizations, {}};
  user.groups.push_back("system:authenticated");
  return user;
}

api::UserInfo root_of(const std::string& node) { return {"skerry:on-site:" + node, "", {"skerry:on-site"}, {}}; }

bool names_people(const Json& binding) { return std::ranges::any_of(json::list_of(binding, "subjects"), is_person); }

Json grant_of(const Json& binding, const Json& role) {
  Json grant;
  const auto shown = split(kShownKinds, ' ');
  for (auth::PolicyRule& rule : auth::parse_rules(role)) {
    std::erase_if(rule.resources, [&](const std::string& resource) {
      return std::ranges::count(shown, std::string_view(resource).substr(0, resource.find('/'))) == 0;
    });
    if (!rule.resources.empty()) grant["rules"].push_back(auth::rule_json(rule));
  }
  if (grant.is_null() || !names_people(binding)) return Json();
  grant["namespace"] = json::str(binding, {"metadata", "namespace"});
  for (const Json& subject : json::list_of(binding, "subjects"))
    if (is_person(subject))
      grant[json::str(subject, "kind") == "Group" ? "groups" : "users"].push_back(json::str(subject, "name"));
  return grant;
}

bool is_granted(const Json& grants, const auth::Attributes& attributes) {
  if (auth::in_group(attributes.user, "system:masters")) return true;
  for (const Json& grant : json::array_or_empty(grants)) {
    if (const std::string ns = json::str(grant, "namespace"); !ns.empty() && ns != attributes.ns) continue;
    bool meant = std::ranges::count(json::strings(json::find(grant, "users")), attributes.user.name) > 0;
    for (const std::string& group : json::strings(json::find(grant, "groups")))
      meant = meant || auth::in_group(attributes.user, group);
    if (!meant) continue;
    for (const auth::PolicyRule& rule : auth::parse_rules(grant))
      if (auth::rule_allows(rule, attributes)) return true;
  }
  return false;
}

}  // namespace skerry::onsite
