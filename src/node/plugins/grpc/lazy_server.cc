#include "node/plugins/grpc/lazy_server.h"

#include "node/plugins/grpc/socket.h"

namespace skerry::grpc {

Status LazyServer::listen(os::HostWatch& host, const std::string& path, std::vector<Route> routes) {
  if (connect_unix(path)) return Error(Reason::kConflict, "another program serves " + path);
  listener_ = TRY(listen_unix(path));
  subscription_ = host.on_first_client(listener_, [this, routes = std::move(routes)] {
    server_ = std::make_unique<Server>(std::move(listener_), routes);
  });
  return {};
}

void LazyServer::stop() {
  subscription_.reset();
  server_.reset();
  listener_.reset();
}

}  // namespace skerry::grpc
