// Sends one event to a Provider, under the host rules for Sources (kube/client/tenant_calls.h).
#pragma once

#include <atomic>

#include "delivery/gitops/notifications/event.h"
#include "delivery/gitops/notifications/provider.h"
#include "kube/client/add_on.h"

namespace skerry::gitops::notifications {

// Blocks until the response, the Provider's timeout or `stopped`. After Invalid or Forbidden, a retry would not help.
// An error quotes neither the URL's path nor the response, because both may contain credentials.
Status send_event(client::AddOnContext& context, const Provider& provider, const Event& event,
                  const std::atomic<bool>& stopped);

}  // namespace skerry::gitops::notifications
