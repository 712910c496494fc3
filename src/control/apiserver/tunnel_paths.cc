#include "control/apiserver/tunnel_paths.h"

#include "control/apiserver/authentication.h"
#include "kube/api/node.h"
#include "kube/auth/authorizer.h"
#include "kube/tunnel/frames.h"
#include "kube/tunnel/server_end.h"

namespace skerry::apiserver {
namespace {

// Empty for anybody else, also for who may impersonate it.
std::string node_that_sends(const http::Request& request, const api::UserInfo& user) {
  if (request.headers.has("Impersonate-User") || !auth::in_group(user, "system:nodes")) return "";
  return std::string(api::node_of_user(user.name));
}

}  // namespace

bool is_tunnel_path(const http::Request& request) {
  return request.path == tunnel::kPath || request.path == tunnel::kThroughPath;
}

bool is_tunnel_piece(const http::Request& request, const api::UserInfo& user) {
  return request.path == tunnel::kPath && request.method == "POST" && !node_that_sends(request, user).empty();
}

Status serve_tunnel(tunnel::ServerEnd& tunnels, const http::Request& request, http::ResponseWriter& writer,
                    const api::UserInfo& user) {
  if (is_anonymous(user)) return unauthorized();
  if (request.path == tunnel::kThroughPath) {
    if (auth::in_group(user, "system:masters")) return tunnels.serve_server(request, writer);
    return Error(Reason::kForbidden, "only a server passes through a node's tunnel");
  }
  const std::string node = node_that_sends(request, user);
  if (node.empty()) return Error(Reason::kForbidden, "only a node has a tunnel");
  return tunnels.serve_node(node, request, writer);
}

}  // namespace skerry::apiserver
