// UserAuthorizers: RBAC and the authorization webhooks, in the configured order. Thread-safe.
//
// Nodes get only RBAC here. They need more permissions than a kubelet, and must keep working without the uplink.
// So do anonymous requests, which include the probes of load balancers and must not use up the calls.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "control/apiserver/review_webhook.h"
#include "kube/auth/authorizer.h"
#include "lib/cel/program.h"

namespace skerry::apiserver {

struct WebhookAuthorizerOptions {
  ReviewWebhookOptions webhook{};
  bool denies_on_failure = false;
  std::vector<cel::Program> match_conditions{};
};
// An entry without a webhook stands for RBAC. An empty list means only RBAC.
using AuthorizerOrder = std::vector<std::optional<WebhookAuthorizerOptions>>;

Result<cel::Program> compile_authorizer_condition(std::string_view expression);

class UserAuthorizers final : public auth::Authorizer {
 public:
  UserAuthorizers(const AuthorizerOrder& order, const auth::Authorizer& rbac, const Clock& clock);
  auth::Decision authorize(const auth::Attributes& attributes) const override;
  bool has_webhook() const { return !webhooks_.empty(); }

 private:
  const auth::Authorizer& rbac_;
  std::vector<std::unique_ptr<auth::Authorizer>> webhooks_;
  auth::AuthorizerChain chain_;
};

}  // namespace skerry::apiserver
