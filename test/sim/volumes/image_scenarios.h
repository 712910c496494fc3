// Scenarios in which a machine is restored from an image.
#pragma once

#include <vector>

#include "sim/volumes/scenario_steps.h"

namespace skerry::volume_sim {

std::vector<Scenario> image_scenarios();

}  // namespace skerry::volume_sim
