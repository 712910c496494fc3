// The ConfigMaps and Secrets that spec.flux names: `substituteFrom`, and `valuesAt`, which is Flux's valuesFrom with a
// targetPath.
#pragma once

#include "delivery/gitops/applications/inputs.h"

namespace skerry::gitops {

// Reads them as the Application's account, into the recipe. After all other values: those at a path win.
Status add_flux_inputs(const ReadObject& read, const std::string& ns, Inputs& inputs);

}  // namespace skerry::gitops
