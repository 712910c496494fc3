// JoinTokens: the limited join tokens of a cluster (kube/auth/limited_token.h): made, listed and deleted by `skerry
// token`, checked and used up by the server.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kube/auth/limited_token.h"
#include "kube/client/client.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/result.h"

namespace skerry::apiserver {

class JoinTokens {
 public:
  // The client may read and write Secrets in kube-system; all outlive this.
  JoinTokens(client::Client& client, const Clock& clock, Random& random)
      : client_(client), clock_(clock), random_(random) {}

  // "<id>.<secret>", which nobody can tell again.
  Result<std::string> create(std::optional<std::chrono::seconds> lifetime, std::optional<int64_t> uses,
                             std::string description);
  Result<std::vector<auth::LimitedToken>> list() const;
  Status remove(const std::string& id);  // an id, or the whole token

  // Unauthorized unless it may be joined with now.
  Status check(const auth::LimitedTokenText& text) const;
  // Whether it is a valid bootstrap token that `k3s token create` made for nodes.
  bool is_from_k3s(const auth::LimitedTokenText& text) const;
  // One machine more has joined; Unauthorized where none may any more.
  Status spend(const std::string& id);

 private:
  client::Client& client_;
  const Clock& clock_;
  Random& random_;
};

}  // namespace skerry::apiserver
