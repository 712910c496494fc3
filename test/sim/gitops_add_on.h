// The Sources and Applications of a simulated server, put together as in delivery/gitops/part.cc. The repository is
// supplied in place of being fetched, and it is rendered in the server's process.
#pragma once

#include <string>

#include "repository.h"
#include "server.h"

namespace skerry::sim {

// `repository` outlives the server. `folder` is the server's.
Server::MakeAddOns gitops_add_on(const Repository& repository, const std::string& folder);

}  // namespace skerry::sim
