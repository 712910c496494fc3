// The HTTP request that carries an event to each type of Provider, in the format that Flux uses. Pure.
#pragma once

#include "delivery/gitops/notifications/event.h"
#include "delivery/gitops/notifications/provider.h"

namespace skerry::gitops::notifications {

// The error names the type and lists the supported ones.
Status check_provider_type(const std::string& type);
bool sets_commit_status(const std::string& type);
Status check_required_fields(const Provider& provider);
Result<http::ClientRequest> request_for(const Provider& provider, const Event& event);

}  // namespace skerry::gitops::notifications
