// The kubeconfig of a webhook for audit events, authentication or authorization.
#pragma once

#include <string>

#include "control/audit/webhook.h"
#include "lib/base/clock.h"

namespace skerry::app {

// The clock must outlive each use of the result.
Result<audit::WebhookOptions> read_webhook_endpoint(const std::string& kubeconfig_file, const Clock& clock);
// It also refuses a kubeconfig without a server. That means localhost:8080, where any local user could listen.
Result<audit::WebhookOptions> read_access_endpoint(const std::string& file, const Clock& clock);

}  // namespace skerry::app
