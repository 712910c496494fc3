// The settings of the authentication and authorization webhooks, with the files that they name.
#pragma once

#include <optional>

#include "app/config/options.h"
#include "control/apiserver/webhook_authorizer.h"

namespace skerry::app {

// An error is a BadRequest that begins with the name of a setting. The clock must outlive each use of a result.
Result<std::optional<apiserver::ReviewWebhookOptions>> token_webhook_of(const Options& options, const Clock& clock);
Result<apiserver::AuthorizerOrder> authorizers_of(const Options& options, const Clock& clock);

}  // namespace skerry::app
