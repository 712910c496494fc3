// A parcel: the tree in which one application travels. Pure.
//
// Large files are cut where their content says so, not at fixed offsets. So an edit changes only the piece it is in,
// and a site asks for no other.
#pragma once

#include "lib/tree/tree.h"

namespace skerry::fleet {

inline constexpr char kSpecFile[] = "spec.json";  // of the Application
// In its place, and alone, if the application's files are among the bundle's remotes. An older version, after a
// downgrade, then finds no spec, and does not apply an empty tree.
inline constexpr char kRepositorySpecFile[] = "repository-spec.json";

tree::Tree make_parcel(std::string spec, const std::map<std::string, std::string>& files);
Result<tree::Tree> files_of_parcel(const tree::Tree& parcel);  // in memory

}  // namespace skerry::fleet
