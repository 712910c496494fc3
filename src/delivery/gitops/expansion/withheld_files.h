// The files of a Source that a hub sends to no site, because they have the values of all sites. An expansion sees a
// stub in place of each. If an Application needs one, the site clones that Source with its own credentials.
#pragma once

#include <string>

#include "lib/json/json.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {

// `sent` with a stub for each further file of `whole`, except the fleet file.
tree::Tree with_stubs(const tree::Tree& sent, const tree::Tree& whole, const std::string& fleet_file);
const tree::Digest& withheld_digest();
inline bool is_withheld(const tree::File& file) { return file.digest == withheld_digest(); }

// Whether the spec has a path into a directory of stubs. It is for Applications that the hub cannot render exactly.
bool names_withheld_file(const Json& application, const tree::Tree& files);

}  // namespace skerry::gitops
