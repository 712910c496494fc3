// Gateway: the way to the members of an etcd. All requests go to one of them, and to the next once that has failed.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/guarded.h"
#include "lib/base/result.h"
#include "lib/http/client.h"
#include "lib/json/json.h"

namespace skerry::etcd {

struct Access {
  std::vector<std::string> endpoints{};  // "https://10.0.0.1:2379"
  http::ClientTls tls{};
  std::string user{}, password{};
  std::string prefix = "/skerry";  // all our keys begin with it and a slash
  milliseconds timeout{3000};      // of one small request to one member
};

// Thread-safe.
class Gateway {
 public:
  explicit Gateway(const Access& access);

  // `method`: "kv/txn". `patience`: so many times the timeout. Errors are those of error_of() in wire.h.
  // Sent once. Timeout: nobody knows what came of it.
  Result<Json> send(const char* method, const std::string& body, int patience = 1);
  // For what may be done twice: each member is tried. ServiceUnavailable if none answers.
  Result<Json> ask(const char* method, const std::string& body, int patience = 1);

  // `request`: members of a WatchCreateRequest. `take` gets each message until it answers an error; `ended` is told of
  // that or any other end, once. Neither runs any more when the handle is gone.
  using Watch = std::unique_ptr<http::StreamClient::Handle>;
  Watch watch(const std::string& request, std::function<Status(const Json&)> take,
              std::function<void(const Error&)> ended);

  // Counts how often it has gone on to the next member.
  size_t turn() const { return turn_; }

 private:
  http::ClientRequest request_to(size_t turn, const char* method, std::string body);
  Result<Json> exchange(const char* method, const std::string& body, int patience);
  Status log_in();

  const Access access_;
  http::Client calls_;
  http::StreamClient streams_;
  std::atomic<size_t> turn_{0};
  Guarded<std::string> token_;
};

}  // namespace skerry::etcd
