// Renders a repository of Rancher Fleet, in two stages.
//
// The Application of the repository gives an Application for each bundle, and a Source for each remote chart. Each of
// those Applications has `fleet.bundle` and gives the bundle's objects. It reads the fleet.yaml itself, so that files
// and values are always of one commit.
#pragma once

#include "delivery/render/original.h"

namespace skerry::render {

Result<bool> is_rancher_fleet(const tree::Tree& files, const Recipe& recipe);
Result<Rendered> render_rancher_fleet(Reading& reading, const Recipe& recipe, const Cluster& cluster);

}  // namespace skerry::render
