// What a site tells its hub so that a commit can be checked against it. Nothing of it is secret.
#pragma once

#include <string>

#include "control/admission/pod_security_policy.h"
#include "kube/client/client.h"

namespace skerry::fleet {

// Two JSON texts, each the same as long as nothing in it changes: send one only then.
struct PlanFacts {
  static constexpr size_t kMaxRoomBytes = 16 << 10;

  std::string rules{};  // for SiteRules::parse(): a kilobyte and its policies; changes seldom
  std::string room{};   // what its nodes and quotas have and what is taken: some hundred bytes
};

// Some lists, no watches: call it after a change was applied, and every few minutes.
Result<PlanFacts> gather_plan_facts(client::Client& client, const admission::PodSecurityOptions& pod_security = {});

}  // namespace skerry::fleet
