// A chart may check .Capabilities.APIVersions before another Application has installed the CRD. Pure.
#pragma once

#include <string>
#include <vector>

#include "delivery/gitops/applications/release.h"
#include "kube/api/catalog.h"

namespace skerry::gitops {

// "example.com/v1" and "example.com/v1/Widget" for each version of each CRD.
std::vector<std::string> custom_api_versions(const api::Catalog& catalog);
// The APIs that were missing when `release` was rendered, and are served now.
std::vector<std::string> apis_added_since(const Release& release, const api::Catalog& catalog);

}  // namespace skerry::gitops
