// Keeps the passwords of a chart whose seed is lost. Pure.
#pragma once

#include <map>
#include <string>

#include "delivery/gitops/applications/release.h"

namespace skerry::gitops {

// `other` was rendered like `release`, but with another seed, so the Secret values in which they differ are generated.
// Those get the values of `live`, which has the existing Secrets by key. In a value that only embeds such a password,
// as a URL does, the rest still follows the chart.
void keep_generated_values(Release& release, const Release& other, const std::map<std::string, Json>& live);

}  // namespace skerry::gitops
