// What a hub does about the submodules that a commit lacks (lib/tree/missing.h), so that no site prunes their objects.
#pragma once

#include "delivery/fleet/commits/commit_store.h"
#include "delivery/fleet/layout/layout.h"

namespace skerry::fleet {

// Of two trees of one revision: whether `now` has a submodule that `before` lacks, and has lost none.
bool has_gained_submodule(const tree::Tree& before, const tree::Tree& now);

// Keeps the submodules that the revision is rendered without in the datastore.
Status record_left_out(CommitStore& store, const std::string& revision, const tree::Tree& files);
// For a hub that has lost the files of the revision `previous`: marks all others as required.
Result<tree::Tree> require_unrecorded(CommitStore& store, const std::string& previous, const tree::Tree& files);

// The directories of the missing submodules that the site's applications would read.
std::set<std::string> left_out_for(Layout& layout, const SiteProfile& site);
// An object that the hub renders for the site by `before` and not by `after`; empty if there is none.
// `only_data` restricts it to objects whose removal may lose data.
std::string removed_object(Layout& before, Layout& after, const SiteProfile& site, bool only_data);
// Likewise a file of an application that only the site can render.
std::string removed_file(Layout& before, const tree::Tree& old_files, const tree::Tree& files, const SiteProfile& site);

}  // namespace skerry::fleet
