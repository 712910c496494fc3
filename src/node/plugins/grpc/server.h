// Server: answers unary calls on a UNIX socket that only its owner may use.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/thread.h"
#include "lib/json/json.h"
#include "node/plugins/grpc/cancel.h"
#include "node/plugins/grpc/method.h"

namespace skerry::grpc {

struct Route {
  Method method;
  // On the server's one thread: other callers wait meanwhile. An Error is answered with the code NotFound or Unknown.
  std::function<Result<Json>(const Json& request)> handler;
};

class Server {
 public:
  // What is at `path` is replaced.
  static Result<std::unique_ptr<Server>> listen(const std::string& path, std::vector<Route> routes);
  Server(os::Fd listener, std::vector<Route> routes);
  ~Server() { cancel_.cancel(); }  // waits for a handler that runs

 private:
  void run();

  const os::Fd listener_;
  const std::vector<Route> routes_;
  Cancel cancel_;
  Thread thread_;
};

}  // namespace skerry::grpc
