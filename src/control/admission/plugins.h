// The built-in admission plugins, each after Kubernetes' plugin of that name.
#pragma once

#include <memory>

#include "control/admission/match.h"
#include "control/admission/plugin.h"
#include "control/admission/pod_security_policy.h"
#include "control/admission/toleration_seconds.h"
#include "kube/auth/authorizer.h"
#include "lib/base/executor.h"
#include "lib/base/random.h"

namespace skerry::admission {

// In Kubernetes' order all plugins but policies and webhooks, which the API server adds behind them
// (control/apiserver/control_plane.cc). `random` and `authorizer` outlive the chain. `cluster_ranges`: of pods and
// Services.
Chain make_default_chain(const Reader& reader, Random& random, const auth::Authorizer& authorizer,
                         const std::vector<std::string>& cluster_ranges, PodSecurityOptions pod_security = {},
                         TolerationSeconds tolerations = {});

// Creating in a namespace that does not exist is NotFound, in one that is being deleted Forbidden; default,
// kube-system and kube-public cannot be deleted.
std::unique_ptr<Plugin> make_namespace_lifecycle(Reader reader);
// The same after all webhooks, because the namespace may have been deleted and emptied while they were called.
std::unique_ptr<Plugin> make_namespace_recheck(Reader reader);
// What containers, pods and claims may ask for, and get where they do not say, after the namespace's LimitRanges.
std::unique_ptr<Plugin> make_limit_ranger(Reader reader);
// The class that is marked as the default, for claims and Ingresses that name none.
std::unique_ptr<Plugin> make_default_storage_class(Reader reader);
std::unique_ptr<Plugin> make_default_ingress_class(Reader reader);
// A claim grows only if its class allows that.
std::unique_ptr<Plugin> make_claim_resize(Reader reader);
// A pod is resized to no more than its node has.
std::unique_ptr<Plugin> make_pod_resize_validator(Reader reader);
bool resizes_pod(const Attempt& attempt);
// Pods: default account, token volume and mounts, image pull secrets.
std::unique_ptr<Plugin> make_service_account(Reader reader, Random& random);
// What a node may write: its own Node, its own pods, their status, its lease, tokens for its pods, requests for its own
// certificates.
std::unique_ptr<Plugin> make_node_restriction(Reader reader);
// Who writes an Application, its Source or a HelmChart must be allowed to act as the account that applies it.
std::unique_ptr<Plugin> make_application_rights(Reader reader, const auth::Authorizer& authorizer);
// Approving and signing a CertificateSigningRequest need the verb "approve" or "sign" on its signer.
std::unique_ptr<Plugin> make_signers(const auth::Authorizer& authorizer);
// No CertificateSigningRequest makes its owner a member of system:masters, or is for a key that is not his.
std::unique_ptr<Plugin> make_certificate_subjects();
// New nodes start with the not-ready taint.
std::unique_ptr<Plugin> make_taint_nodes_by_condition();
// Pods against the Pod Security Standard that their namespace's labels (or the options) ask for.
std::unique_ptr<Plugin> make_pod_security(Reader reader, PodSecurityOptions options);
// spec.priority and preemptionPolicy from priorityClassName; only one class is the default.
std::unique_ptr<Plugin> make_priority(Reader reader);
// Adds tolerations of not-ready and unreachable nodes to pods that have none.
std::unique_ptr<Plugin> make_default_toleration_seconds(TolerationSeconds seconds = {});
// overhead and scheduling of pods from their RuntimeClass.
std::unique_ptr<Plugin> make_runtime_class(Reader reader);
// ResourceClaims get an administrator's access to devices only in namespaces whose label allows it.
std::unique_ptr<Plugin> make_device_access(Reader reader);
// The rights resourceclaims/binding and resourceclaims/driver.
std::unique_ptr<Plugin> make_claim_status_rights(const auth::Authorizer& authorizer);
// Which addresses from outside a Service may take over on every node. In Kubernetes (DenyServiceExternalIPs) nobody or
// everybody may; here who may write services/status, where a load balancer's addresses stand.
std::unique_ptr<Plugin> make_external_ips(Reader reader, const auth::Authorizer& authorizer,
                                          const std::vector<std::string>& cluster_ranges);

// What webhooks take. All outlives the chain.
struct WebhookParts {
  const api::Catalog& catalog;
  const auth::Authorizer& authorizer;
  Executor& executor;  // on which several are asked at the same time
  Random& random;
  // client::WebhookClient::call().
  std::function<Result<Json>(const Json& config, const Json& body, std::chrono::seconds timeout)> call;
  Convert convert;
};
// What webhooks make of an object, and whether they let it pass, as their configurations say. Behind all others.
std::unique_ptr<Plugin> make_mutating_webhooks(const Reader& reader, WebhookParts parts);
std::unique_ptr<Plugin> make_validating_webhooks(const Reader& reader, WebhookParts parts);
// What admission policies take. All outlives the chain.
struct PolicyParts {
  Reader reader;
  const api::Catalog& catalog;
  const auth::Authorizer& authorizer;
  Convert convert;
  // What the API shows of a stored object in the form of a row.
  std::function<Result<api::ObjectPtr>(const api::Resource& row, api::ObjectPtr stored)> show;
};
// What MutatingAdmissionPolicies change, and what ValidatingAdmissionPolicies refuse, warn of and note.
std::unique_ptr<Plugin> make_mutating_policies(PolicyParts parts);
std::unique_ptr<Plugin> make_validating_policies(PolicyParts parts);
// Who makes a policy or a binding with parameters must be allowed to read them.
std::unique_ptr<Plugin> make_policy_rights(PolicyParts parts);

}  // namespace skerry::admission
