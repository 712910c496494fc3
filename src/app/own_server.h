// How the commands of this machine reach its server, as its administrator.
#pragma once

#include "app/layout.h"
#include "app/options.h"
#include "client/remote_client.h"

namespace skerry::app {

// NotFound where no server has run.
Result<client::RemoteOptions> own_server(const Options& options, const Layout& layout);
// One of its commands (apiserver::ServerOptions): GET where `body` is null, else POST.
Result<Json> ask_own_server(const Options& options, const std::string& path, const Json& body);

}  // namespace skerry::app
