// Calls to a gRPC server. Each has a connection of its own and blocks its caller. Errors: status.h.
#pragma once

#include <functional>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/thread.h"
#include "lib/json/json.h"
#include "node/plugins/grpc/cancel.h"
#include "node/plugins/grpc/method.h"

namespace skerry::grpc {

// `socket`: the path of a UNIX socket, with or without "unix://".
Result<Json> call(const std::string& socket, const Method& method, const Json& request, milliseconds timeout,
                  const Cancel* cancel = nullptr);
// On a socket of any kind that is connected, does not block and has not been used. Its peer may be anybody, and has
// 64 KiB for his answer.
Result<Json> call_on(int fd, const std::string& authority, const Method& method, const Json& request,
                     milliseconds timeout);

// A call that is answered by any number of messages, without a deadline. Callbacks run on a thread of its own and must
// not destroy it; `on_end` is the last, and is left out where the destructor ends the call.
class Stream {
 public:
  Stream(std::string socket, Method method, Json request, std::function<void(Json)> on_message,
         std::function<void(Status)> on_end);
  ~Stream() { cancel_.cancel(); }  // waits for a callback that runs

 private:
  Cancel cancel_;
  Thread thread_;
};

}  // namespace skerry::grpc
