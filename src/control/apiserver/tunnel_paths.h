// Who may use the paths of tunnels (src/kube/tunnel): a node has its own, and only servers pass through those of
// others.
#pragma once

#include "kube/api/request.h"
#include "lib/base/result.h"
#include "lib/http/server.h"

namespace skerry::tunnel {
class ServerEnd;
}

namespace skerry::apiserver {

bool is_tunnel_path(const http::Request& request);
// Bytes that a node sends through its tunnel: what they are for has been audited, and has had its turn.
bool is_tunnel_piece(const http::Request& request, const api::UserInfo& user);
// An Error has not been answered.
Status serve_tunnel(tunnel::ServerEnd& tunnels, const http::Request& request, http::ResponseWriter& writer,
                    const api::UserInfo& user);

}  // namespace skerry::apiserver
