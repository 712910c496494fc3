// A server follows a repository whose owner moves, renames and mistypes things, while the server is killed, stopped and
// loses its power or its lead. No object of the last good commit may ever be deleted.
#pragma once

#include <string>

namespace skerry::sim {

void live_with_gitops(const std::string& folder);

}  // namespace skerry::sim
