// Serves Git webhooks on a hub's port for sites, and on the address of gitops-webhook-address.
#pragma once

#include <memory>

#include "app/config/options.h"
#include "delivery/fleet/hub/feature.h"

namespace skerry::app {

Result<std::unique_ptr<fleet::HubFeature>> make_hub_webhooks(client::AddOnContext& context);

// It listens until the result is destroyed. The result is null if the setting is empty.
class WebhookListener;
Result<std::shared_ptr<WebhookListener>> start_webhook_listener(const Options& options,
                                                                std::unique_ptr<client::Client> client,
                                                                Executor& executor);

}  // namespace skerry::app
