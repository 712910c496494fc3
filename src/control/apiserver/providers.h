// Providers: OpenID Connect providers whose tokens the API takes, and the keys they sign with.
//
// The keys are fetched at the start, every hour, and when no known key verifies a token. Such a request waits up to
// five seconds for the fetch, so the first token of a rotated key is accepted. These fetches are rate-limited; beyond
// the limit a token is refused at once. While a provider is unreachable, the keys that it had remain valid.
//
// Threads: at most one per provider.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "kube/api/request.h"
#include "kube/auth/jwt_authenticator.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::apiserver {

class Providers {
 public:
  Providers(std::vector<auth::JwtAuthenticator> providers, const Clock& clock);
  ~Providers();

  bool empty() const { return providers_.empty(); }
  // Unauthorized, and why, where it is nobody's that is known.
  Result<api::UserInfo> authenticate(const auth::Jwt& token) const;

 private:
  struct Provider;
  struct Fetcher;
  const Clock& clock_;
  std::vector<std::unique_ptr<Provider>> providers_;
  std::unique_ptr<Fetcher> fetcher_;
};

}  // namespace skerry::apiserver
