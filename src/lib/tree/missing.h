// Git submodules that could not be fetched. The tree has a placeholder file in the directory of each, so the fact
// travels wherever the tree is stored, mounted or sent. A reader that may need their files has to fail, because
// objects that are left out of a result would be pruned.
//
// The placeholder is an invalid manifest, so that a reader which scans for manifests fails without knowing of it.
#pragma once

#include <string>
#include <string_view>

#include "lib/tree/tree.h"

namespace skerry::tree {

inline constexpr char kPlaceholderName[] = "skerry-missing-submodule.yaml";
// Ends the message of every error about a missing submodule.
inline constexpr char kHowToSkipSubmodule[] = " (to skip it, set update = none for it in .gitmodules)";

std::string placeholder_text(std::string cause);
bool is_placeholder(std::string_view path);

// Fails if `path` is a missing submodule, or is inside one.
Status require_path(const Tree& files, std::string_view path);
// Also fails if one is below `directory`.
Status require_directory(const Tree& files, std::string_view directory);
// Fails if a glob could match inside one.
Status require_matches(const Tree& files, std::string_view pattern);

}  // namespace skerry::tree
