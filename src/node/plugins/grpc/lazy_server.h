// LazyServer is a Server that has no thread until its first client connects.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "lib/os/host_watch.h"
#include "node/plugins/grpc/server.h"

namespace skerry::grpc {

class LazyServer {
 public:
  // Fails if another program serves at `path`.
  Status listen(os::HostWatch& host, const std::string& path, std::vector<Route> routes);
  void stop();

 private:
  os::Fd listener_;
  std::unique_ptr<Server> server_;
  os::HostWatch::Subscription subscription_;
};

}  // namespace skerry::grpc
