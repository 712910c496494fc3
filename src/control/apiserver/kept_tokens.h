// KeptTokens: notes on the Secrets that hold tokens on which day each was last used, so that others can tell which are
// forgotten (Kubernetes' label kubernetes.io/legacy-token-last-used).
//
// Any thread; nobody waits for it. One write a day for each Secret, on the executor given.
#pragma once

#include <set>
#include <string>

#include "control/registry/registry.h"
#include "kube/auth/tokens.h"
#include "kube/client/client.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"

namespace skerry::apiserver {

class KeptTokens {
 public:
  // All outlive what is posted to the executor.
  KeptTokens(const registry::Registry& registry, client::Client& client, Executor& executor)
      : registry_(registry), client_(client), executor_(executor) {}

  void used(const auth::ServiceAccountClaims& claims);

 private:
  void note(const std::string& ns, const std::string& name, const std::string& day);

  const registry::Registry& registry_;
  client::Client& client_;
  Executor& executor_;
  Guarded<std::set<std::string>> at_work_;  // keys of Secrets
};

}  // namespace skerry::apiserver
