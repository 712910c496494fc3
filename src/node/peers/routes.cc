#include "node/peers/routes.h"

#include <string>

namespace skerry::neighbours {

void add_routes(agent::KubeletRoutes& routes, Neighbours& peers) {
  const auto handle = [&peers](const http::Request& request, http::ResponseWriter& writer) {
    peers.answer(request, writer);
    return Status();
  };
  const auto authorize = [&peers](const http::Request& request) -> Status {
    (void)TRY(peers.who_asks(request));
    return {};
  };
  routes.add({.path = std::string(Neighbours::kPrefix), .handle = handle, .authorize = authorize});
}

}  // namespace skerry::neighbours
