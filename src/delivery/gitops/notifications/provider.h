// Reads and checks a Provider of Flux with its Secrets.
#pragma once

#include <functional>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/url.h"
#include "lib/http/client.h"
#include "lib/json/json.h"

namespace skerry::gitops::notifications {

struct Provider {
  std::string type{}, ns{}, uid{};
  Url address{};  // Its path and query may be credentials.
  std::string channel{}, username{}, password{}, token{};
  http::Headers headers{};
  http::ClientOptions client{};
  milliseconds timeout{15000};
  // A tenant may have chosen where it sends to, so the host rules of its namespace apply.
  bool by_tenant = false;
};

// Returns a Secret of the Provider's namespace, or null if it does not exist.
using SecretReader = std::function<Result<Json>(const std::string& name)>;

// Errors quote no value of a Secret.
Result<Provider> read_provider(const Json& object, const SecretReader& read);

}  // namespace skerry::gitops::notifications
