// What may pass between a hub and a site's API server, in both directions. Pure.
#pragma once

#include "delivery/site_access/protocol.h"
#include "kube/api/request.h"
#include "lib/http/parser.h"

namespace skerry::site_access {

// Whether level `read` allows a request for this target ("/api/v1/pods?watch=true").
bool is_read_request(std::string_view method, std::string_view target);

// Who the caller is to the site's API server. `level` is kRead or kFull. Names that are reserved for the site's own
// components get the prefix "hub:".
api::UserInfo identity_at_site(const Caller& caller, Level level);

// Leaves a site's response nothing by which it could act on the hub's origin in a browser. A redirect is an error.
Status sanitize_response(http::ResponseHead& head);

}  // namespace skerry::site_access
