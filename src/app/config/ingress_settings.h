// The settings `ingress-*` of a server.
#pragma once

#include "app/config/options.h"
#include "kube/api/ingress_settings.h"

namespace skerry::app {

// BadRequest, beginning with the setting's name.
Result<api::IngressSettings> ingress_settings(const Options& options);

}  // namespace skerry::app
