// Git submodules that could not be fetched. The tree has a placeholder file in the directory of each, so the fact
// travels wherever the tree is stored, mounted or sent. A rendering leaves the submodule out if it can
// (render/missing_submodules.h), so whoever prunes has to ask newly_missing() first.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "lib/tree/tree.h"

namespace skerry::tree {

inline constexpr char kPlaceholderName[] = "skerry-missing-submodule.yaml";
// Ends the message of every error about a missing submodule.
inline constexpr char kHowToSkipSubmodule[] = " (to skip it, set update = none for it in .gitmodules)";

std::string placeholder_text(const std::string& commit, std::string cause);
bool is_placeholder(std::string_view path);

using MissingSubmodules = std::set<std::string>;  // each as PATH@COMMIT
MissingSubmodules missing_submodules(const Tree& files);
// One that is only in `now`, or empty. Objects that have disappeared in between may be in it.
std::string newly_missing(const MissingSubmodules& before, const MissingSubmodules& now);
// A sentence for each, with its cause.
std::set<std::string> describe_missing(const Tree& files);

// Marks the missing submodules that must not be left out. `is_required` gets PATH@COMMIT.
Tree mark_required(const Tree& files, const std::function<bool(const std::string&)>& is_required);
// Marks those of which `before` has files, or which are marked there.
Tree mark_lost(const Tree& files, const Tree& before);
// Without the placeholders that are not marked.
Tree without_optional(const Tree& files);

// Fails if `path` is a missing submodule, or is inside one.
Status require_path(const Tree& files, std::string_view path);
// Also fails if one is below `directory`.
Status require_directory(const Tree& files, std::string_view directory);
// Fails if a glob could match inside one.
Status require_matches(const Tree& files, std::string_view pattern);

}  // namespace skerry::tree
