// Which requests are answered on the connections' thread, because handing them to another would cost more than they do.
#pragma once

#include "control/apiserver/pipeline.h"
#include "control/apiserver/route.h"
#include "lib/http/server.h"

namespace skerry::apiserver {

// Whether this is a get of a small built-in object as JSON, by a client with a certificate, for which nothing can wait
// or take long: no token, audit log, conversion, future revision or large set of roles. The caller has checked that the
// store's barrier does not wait, and that the certificate names a user.
bool is_quick_get(const http::Request& request, const Route& route, Pipeline& pipeline);

}  // namespace skerry::apiserver
