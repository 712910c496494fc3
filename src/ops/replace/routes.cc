#include "ops/replace/routes.h"

#include <string>
#include <utility>

#include "kube/api/estate.h"

namespace skerry::estate {

void add_routes(agent::KubeletRoutes& routes, Steward& steward) {
  const auto handle = [&steward](const http::Request& request, http::ResponseWriter& writer) -> Status {
    std::string body = TRY(steward.answer(request));
    writer.send(200, "application/octet-stream", std::move(body));
    return {};
  };
  // A replacement node has no certificate yet. Each message carries its own proof, which the handler verifies.
  const auto allow_all = [](const http::Request&) { return Status(); };
  const auto is_enabled = [&steward] { return steward.is_enabled(); };
  routes.add({.path = api::estate::kNodePath, .handle = handle, .authorize = allow_all, .is_enabled = is_enabled});
}

}  // namespace skerry::estate
