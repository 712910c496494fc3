#include "delivery/fleet/hub/request_tokens.h"

#include "delivery/fleet/protocol/site_requests.h"
#include "kube/auth/tokens.h"
#include "lib/base/strings.h"

namespace skerry::fleet {

void RequestTokens::issue(const VisitPtr& visit, Json& welcome) {
  constexpr size_t kTokenBytes = 16;
  if (!visit->features.contains(feature_)) return;
  const std::string token = hex_encode(random_.bytes(kTokenBytes));
  (*by_site_.lock())[visit->occasion.site] = {visit, token};
  welcome[feature_] = token;
}

Result<std::string> RequestTokens::site_of(const http::Request& request) {
  auto all = by_site_.lock();
  const auto site = all->find(std::string(request.headers.get(kSiteNameHeader)));
  const VisitPtr visit = site == all->end() ? nullptr : site->second.visit.lock();
  if (!visit || visit->stream->closed() ||
      !auth::equal_secrets(site->second.token, std::string(request.headers.get(header_))))
    return Error(Reason::kForbidden, "the hub serves " + feature_ + " only to connected sites");
  return site->first;
}

}  // namespace skerry::fleet
