// The wiring of `skerry server --replace` (ops/replace/name_transfer.h): on the servers that admit a replacement, on
// the new host, and on the old one if it returns.
#pragma once

#include <string>
#include <vector>

#include "app/config/options.h"
#include "control/apiserver/control_plane.h"
#include "control/apiserver/server.h"
#include "kube/layout/layout.h"

namespace skerry::app {

class Membership;

// All must outlive the server.
struct ReplacementParts {
  apiserver::ControlPlane& control_plane;
  const registry::Registry& registry;
  const auth::Pki& pki;
  Membership* membership;  // null without Raft
  const Clock& clock;
  Random& random;
};
// Adds the command api::estate::kServerPath. `server` must already have its tokens.
void serve_replacements(apiserver::ServerOptions& server, const ReplacementParts& parts);

// On a new host with the setting `replace`, takes the failed server's name and restores its replicated volumes. The
// host then joins like any other server. Does nothing once that is done.
Status replace_failed_server(const Options& options, const Layout& layout, const Clock& clock, Random& random);

// Saves the URLs of the cluster's servers for server_was_replaced().
void save_server_urls(const Layout& layout, const std::vector<std::string>& urls);
// Asks those servers whether this host was replaced, for at most a second each, and records it if so.
bool server_was_replaced(const Layout& layout, const std::string& name, const std::string& ca_pem);

}  // namespace skerry::app
