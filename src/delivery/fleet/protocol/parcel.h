// A parcel: the tree in which one application travels. Pure.
//
// Large files are cut where their content says so, not at fixed offsets. So an edit changes only the piece it is in,
// and a site asks for no other.
#pragma once

#include "lib/tree/tree.h"

namespace skerry::fleet {

inline constexpr char kSpecFile[] = "spec.json";  // of the Application

tree::Tree make_parcel(std::string spec, const std::map<std::string, std::string>& files);
Result<tree::Tree> files_of_parcel(const tree::Tree& parcel);  // in memory

}  // namespace skerry::fleet
