#include "control/admission/plugin.h"

#include "control/admission/backup_hook_rights.h"
#include "control/admission/claim_reference.h"
#include "control/admission/image_pins.h"
#include "control/admission/network_policies.h"
#include "control/admission/node_defaults.h"
#include "control/admission/plugins.h"
#include "control/admission/pod_certificates.h"
#include "control/admission/signature_policies.h"
#include "control/admission/storage_protection.h"
#include "control/admission/volume_swap_rights.h"

namespace skerry::admission {

std::string Attempt::name() const {
  if (!request.name.empty()) return request.name;
  const Json none, &metadata = json::find(object ? *object : existing ? *existing : none, "metadata");
  std::string name = json::str(metadata, "name");
  return name.empty() ? json::str(metadata, "generateName") : name;
}

Status Chain::mutate(Attempt& attempt, Json& object) const {
  for (attempt.round = 0; attempt.round <= (attempt.again ? 1 : 0); ++attempt.round)
    for (const auto& plugin : plugins_) TRY(plugin->mutate(attempt, object));
  return {};
}

Status Chain::validate(Attempt& attempt) const {
  for (const auto& plugin : plugins_) TRY(plugin->validate(attempt));
  return {};
}

Status Chain::connect(Attempt& attempt, Json& options) const {
  for (const auto& plugin : plugins_)
    if (plugin->sees_connections()) TRY(plugin->mutate(attempt, options));
  for (const auto& plugin : plugins_)
    if (plugin->sees_connections()) TRY(plugin->validate(attempt));
  return {};
}

Error refuse(const Attempt& attempt, const std::string& why) {
  const auto& gvr = attempt.request.gvr;
  std::string name = attempt.name();
  Error error(Reason::kForbidden, gvr.group_resource() + " \"" + name + "\" is forbidden: " + why);
  auto details = std::make_shared<ErrorDetails>();
  details->name = name;
  details->group = gvr.group;
  details->kind = gvr.resource;
  error.details = std::move(details);
  return error;
}

Chain make_default_chain(const Reader& reader, Random& random, const auth::Authorizer& authorizer,
                         const std::vector<std::string>& cluster_ranges, PodSecurityOptions pod_security,
                         TolerationSeconds tolerations) {
  Chain chain;
  chain.add(make_namespace_lifecycle(reader));
  chain.add(make_limit_ranger(reader));
  chain.add(make_service_account(reader, random));
  chain.add(make_node_restriction(reader));
  chain.add(make_taint_nodes_by_condition());
  chain.add(make_node_defaults(reader));
  chain.add(make_pod_security(reader, std::move(pod_security)));
  chain.add(make_priority(reader));
  chain.add(make_default_toleration_seconds(tolerations));
  chain.add(make_default_storage_class(reader));
  chain.add(make_storage_protection());
  chain.add(make_claim_reference(reader));
  chain.add(make_claim_resize(reader));
  chain.add(make_pod_resize_validator(reader));
  chain.add(make_runtime_class(reader));
  chain.add(make_image_pins(reader));
  chain.add(make_signature_policies(reader));
  chain.add(make_network_policy_stamp(reader));
  chain.add(make_default_ingress_class(reader));
  chain.add(make_device_access(reader));
  chain.add(make_claim_status_rights(authorizer));
  chain.add(make_external_ips(reader, authorizer, cluster_ranges));
  chain.add(make_application_rights(reader, authorizer));
  chain.add(make_backup_hook_rights(authorizer));
  chain.add(make_volume_swap_rights(authorizer));
  chain.add(make_signers(authorizer));
  chain.add(make_certificate_subjects());
  chain.add(make_pod_certificates(reader, authorizer));
  return chain;
}

}  // namespace skerry::admission
