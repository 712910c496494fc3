// Webhook: an outlet's sink that posts events to a server, as audit.k8s.io/v1 EventLists.
#pragma once

#include <functional>
#include <string>

#include "lib/http/client.h"
#include "lib/os/outlet.h"

namespace skerry::audit {

struct WebhookOptions {
  std::string url;
  http::ClientOptions client;
  std::function<Result<http::Headers>()> credentials = nullptr;  // asked before each request
};
Outlet::Sink webhook_sink(WebhookOptions options);

}  // namespace skerry::audit
