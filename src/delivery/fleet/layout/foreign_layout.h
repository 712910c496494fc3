// The Layout of a repository that was written for Rancher Fleet or Argo CD, with the Sites as its clusters.
//
// A site gets one application. For Fleet that has the files of the bundles that are for the site, and the site renders
// them. For Argo CD it has the Applications for the site, all ApplicationSets and AppProjects, and a cluster Secret
// with the site's name and labels.
#pragma once

#include "delivery/fleet/layout/layout.h"

namespace skerry::fleet {

// Null if the directory has neither bundles nor objects of Argo CD that are for other clusters than its own.
Result<std::unique_ptr<Layout>> read_foreign_layout(const tree::Tree& commit, const std::string& directory,
                                                    const LayoutTools& tools);

}  // namespace skerry::fleet
