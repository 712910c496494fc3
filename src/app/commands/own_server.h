// How the commands of this machine reach its server, as its administrator, and its node.
#pragma once

#include "app/config/options.h"
#include "kube/client/remote_client.h"
#include "kube/layout/layout.h"

namespace skerry::app {

// NotFound where no server has run.
Result<client::RemoteOptions> own_server(const Options& options, const Layout& layout);
// With the administrator's credentials on a server, and the node's on an agent. `command` is empty if it is unknown.
Result<client::RemoteOptions> way_to_server(const Options& options, const Layout& layout, const std::string& command);
// One of its commands (apiserver::ServerOptions): GET where `body` is null, else POST.
Result<Json> ask_own_server(const Options& options, const std::string& path, const Json& body);

// The body of what the node answers over its socket (local_api.h).
Result<std::string> ask_own_node(const Layout& layout, std::string_view path, std::chrono::seconds timeout);

// The Node, or without a name what every cluster has. What may be out of date does not count.
Result<api::ObjectPtr> ask_for_state(const client::RemoteOptions& remote, const std::string& node, const Clock& clock);

}  // namespace skerry::app
