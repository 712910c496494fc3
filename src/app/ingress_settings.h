// The settings `ingress-*` of a server.
#pragma once

#include "api/ingress_settings.h"
#include "app/options.h"

namespace skerry::app {

// BadRequest, beginning with the setting's name.
Result<api::IngressSettings> ingress_settings(const Options& options);

}  // namespace skerry::app
