// RequestTokens: authenticates the requests that sites send to one feature of the hub (protocol/site_requests.h).
//
// A token is valid as long as the connection whose welcome had it. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "delivery/fleet/hub/door.h"
#include "lib/base/guarded.h"
#include "lib/base/random.h"

namespace skerry::fleet {

class RequestTokens {
 public:
  RequestTokens(std::string feature, std::string header, Random& random)
      : feature_(std::move(feature)), header_(std::move(header)), random_(random) {}

  // For HubFeature::connected().
  void issue(const VisitPtr& visit, Json& welcome);
  // The site's name, or Forbidden.
  Result<std::string> site_of(const http::Request& request);

 private:
  struct Issued {
    std::weak_ptr<Visit> visit{};
    std::string token{};
  };

  const std::string feature_, header_;
  Random& random_;
  Guarded<std::map<std::string, Issued>> by_site_;
};

}  // namespace skerry::fleet
