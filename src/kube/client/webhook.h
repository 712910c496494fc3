// WebhookClient: asks whom a clientConfig names: a URL, or a Service, whose pods are reached through the pod network.
//
// For all that is configured in this way: admission webhooks, conversion of custom kinds. Thread-safe; connections are
// kept and used again.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "lib/base/guarded.h"
#include "lib/base/result.h"
#include "lib/http/client.h"
#include "lib/json/json.h"

namespace skerry::client {

class WebhookClient {
 public:
  struct Endpoint {
    std::string host{};
    uint16_t port = 0;
    http::FindDetour detour{};
  };
  // A ready pod behind that port of a Service; an Error says why there is none, in Kubernetes' words.
  using Resolve = std::function<Result<Endpoint>(const std::string& ns, const std::string& service, int port)>;
  explicit WebhookClient(Resolve resolve) : resolve_(std::move(resolve)) {}

  // POSTs `body` to `config` (a webhook's clientConfig: url, or service with namespace, name, path and port; caBundle)
  // and gives the answer, which may have `max_bytes`. Blocks for at most `timeout`, in whole seconds; meanwhile the
  // calling thread's pool goes on without it (lib/base/absence.h), so that who waits delays nobody else.
  //
  // TooManyRequests: too many wait already; it was not asked. Any other Error: there is no answer. Its message is that
  // of Kubernetes' client: `Post "https://hook.ns.svc:443/path?timeout=10s": context deadline exceeded`, or what it
  // says of a status that is no success.
  Result<Json> call(const Json& config, const Json& body, std::chrono::seconds timeout, size_t max_bytes = 8 << 20);

  // Whoever waits gets an Error within a second or so, and who comes later at once.
  void stop();

 private:
  std::shared_ptr<http::Client> client_for(const std::string& ca_pem, const std::string& server_name);

  const Resolve resolve_;
  struct Known {
    std::shared_ptr<http::Client> client{};
    uint64_t used = 0;
  };
  struct Clients {
    // By authority and name of the server, as those are looked at only when a connection is made.
    std::map<std::pair<std::string, std::string>, Known> known{};
    uint64_t uses = 0;
    bool stopped = false;
  };
  Guarded<Clients> clients_;
};

}  // namespace skerry::client
