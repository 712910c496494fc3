// ControlPlane: the parts between registry and HTTP, built in order, and what keeps them current.
//
// It owns the RBAC index, the node authoriser, the admission chain and the pipeline; follows roles, bindings and pods,
// so that the first two are current when a write is answered; and the servers behind APIServices. While this server
// leads, it writes the default objects and fills aggregated cluster roles. Threads: webhooks that are asked at the same
// time have a few, and up to four ask the servers behind APIServices whether they are there; the indexes follow on the
// committing thread, the rest on the executor.
#pragma once

#include <memory>
#include <string>

#include "control/admission/plugin.h"
#include "control/admission/pod_security_policy.h"
#include "control/admission/toleration_seconds.h"
#include "control/apiserver/bearer_tokens.h"
#include "control/apiserver/local_client.h"
#include "control/apiserver/pipeline.h"
#include "control/apiserver/webhook_authorizer.h"
#include "kube/api/catalog.h"
#include "kube/auth/pki.h"
#include "kube/auth/tokens.h"
#include "kube/client/webhook.h"
#include "lib/base/executor.h"

namespace skerry::apiserver {

struct ControlPlaneOptions {
  std::string issuer = "https://kubernetes.default.svc.cluster.local";  // of tokens for service accounts
  auth::TokenTrust trust;                                               // what else is believed of such
  auth::StaticTokens static_tokens;
  std::vector<auth::JwtAuthenticator> providers;
  std::optional<ReviewWebhookOptions> token_webhook{};
  AuthorizerOrder authorizers{};
  admission::PodSecurityOptions pod_security;
  admission::TolerationSeconds tolerations;
  std::vector<std::string> cluster_ranges;  // of pods and Services: no address from outside is in them
  const audit::Auditor* auditor = nullptr;  // outlives the control plane; null: there is no audit log
  std::function<Json()> members{};          // Returns the list of `skerry member list`. Empty without Raft.
  // Makes a plugin that runs after the mutating webhooks, so that it sees the containers that they add. May be empty.
  std::function<std::unique_ptr<admission::Plugin>(const admission::Reader&)> pod_sizing{};
};

class ControlPlane {
 public:
  // References outlive it, except that the registry may go on to call its observers until it is destroyed itself.
  static Result<std::unique_ptr<ControlPlane>> create(ControlPlaneOptions options, registry::Registry& registry,
                                                      api::Catalog& catalog, const auth::Pki& pki, Executor& executor,
                                                      const Clock& clock, Random& random);
  ~ControlPlane();  // follow()

  // Loads what decides about requests, and follows it: roles, bindings, pods, custom kinds, APIServices, FlowSchemas
  // and their levels.
  void start();
  // What one server does for the whole cluster: mends claims of addresses, writes the default objects, then fills
  // aggregated roles until follow(). The API may be served once some server has done so. Both by one thread at a time.
  Status lead();
  void follow();

  // Who waits for a webhook gets an Error: before what may wait is stopped itself.
  void stop_webhooks();

  Pipeline& pipeline();
  const auth::TokenSigner& signer() const;
  const BearerTokens& tokens() const;
  // A client for a component: "system:kube-scheduler", ...
  std::unique_ptr<LocalClient> client(const std::string& name);

 private:
  void follow_api_services();
  struct State;
  explicit ControlPlane(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace skerry::apiserver
