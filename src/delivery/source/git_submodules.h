// Git submodules: what .gitmodules says, and the origin from which each is fetched. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "delivery/source/source.h"

namespace skerry::source {

inline constexpr size_t kMaxSubmodules = 64;  // of one fetch, including nested ones

// Returns the URLs by path. As in `git submodule update`, a submodule with `update = none` is left out, unless `all` is
// set.
Result<std::map<std::string, std::string>> parse_gitmodules(std::string_view text, bool all = false);

// Returns whether two Git URLs name the same server, by HTTP or by SSH.
bool is_same_git_server(const std::string& from, const std::string& to);

// A URL that starts with ./ or ../ is relative to the parent's. The author of a commit chooses the URL, so the result
// has the parent's credentials only if it is on the parent's server.
Result<Origin> submodule_origin(const Origin& parent, const std::string& url, const std::string& commit);

}  // namespace skerry::source
