// Bootstrap tokens of kubeadm's kind: "<id>.<secret>", kept in the Secret kube-system/bootstrap-token-<id>. Programs
// that register one cluster with another use them. Nodes join only with those that k3s created (k3s_password.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kube/api/request.h"
#include "kube/auth/tokens.h"
#include "lib/base/clock.h"

namespace skerry::auth {

inline constexpr std::string_view kBootstrapSecretPrefix = "bootstrap-token-";

struct BootstrapToken {
  std::string id, secret;
  std::optional<WallTime> expires;  // a time that cannot be read has passed
  bool authenticates = false, signs = false;
  std::string extra_groups;

  // Nothing if the Secret is no bootstrap token.
  static std::optional<BootstrapToken> of(const api::Object& secret);
  bool has_expired(WallTime now) const { return expires && *expires <= now; }
  // A detached JWS, by which the token's holder checks the ConfigMap cluster-info.
  std::string sign(std::string_view content) const;
};

// Nothing if `text` is not a valid bootstrap token that may authenticate.
std::optional<api::UserInfo> owner_of_bootstrap_token(std::string_view text, const ObjectLookup& lookup, WallTime now);

}  // namespace skerry::auth
