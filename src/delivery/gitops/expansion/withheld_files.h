// The files of a Source that a hub sends to no site, because they have the values of all sites. An expansion sees a
// stub in place of each. If an Application needs one, the site clones that Source with its own credentials.
#pragma once

#include <string>
#include <vector>

#include "lib/json/json.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {

inline constexpr char kLacksSiteValues[] = "the hub's copy would lack the siteValues directory";

// `sent` with a stub for each further file of `whole`, except the fleet file.
tree::Tree with_stubs(const tree::Tree& sent, const tree::Tree& whole, const std::string& fleet_file);
tree::Tree without_stubs(const tree::Tree& files);
// What a site gets: one stub that marks the directory, and has the name of no site. A scan for
// manifests reads it.
tree::Tree with_one_stub(const tree::Tree& files);
const tree::Digest& withheld_digest();
inline bool is_withheld(const tree::File& file) { return file.digest == withheld_digest(); }

// Whether the spec has a path into a directory of stubs. It is for Applications that the hub cannot render exactly.
bool names_withheld_file(const Json& application, const tree::Tree& files);
// Whether one of the paths is in such a directory.
bool reads_withheld_file(const std::vector<std::string>& paths, const tree::Tree& files);

}  // namespace skerry::gitops
