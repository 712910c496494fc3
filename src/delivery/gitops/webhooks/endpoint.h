// WebhookEndpoint: answers the webhooks of Git hosts, and asks Sources to fetch. Thread-safe.
//
// A request's body is verified and never parsed: the Sources ask their own origins what has changed. The endpoint
// only writes annotations, so it works on any server, whether that leads or not.
#pragma once

#include <map>
#include <string>

#include "delivery/gitops/webhooks/request_limiter.h"
#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "lib/base/thread.h"
#include "lib/http/server.h"

namespace skerry::gitops {

inline bool is_webhook_path(std::string_view path) { return path == "/hook" || path.starts_with("/hook/"); }
// Lets a server read the bodies of webhooks, and those of no other request.
void accept_webhook_bodies(http::ServerOptions& options);

class WebhookEndpoint final : client::Reconciler {
 public:
  WebhookEndpoint(client::Client& client, Executor& executor);
  void start() { controller_.start(); }
  void stop() { controller_.stop(); }
  void serve(const http::Request& request, http::ResponseWriter& writer);

 private:
  Result<std::string> accept(const http::Request& request);
  Result<client::Outcome> reconcile(const client::Key& key) override;

  client::Client& client_;
  const Clock& clock_;
  Mutex mutex_;
  RequestLimiter limiter_ GUARDED_BY(mutex_);
  std::map<std::string, MonoTime> paused_until_;  // Only reconcile() uses it.
  client::Controller controller_;                 // Its keys are those of Receivers, and one for the path /hook.
};

}  // namespace skerry::gitops
