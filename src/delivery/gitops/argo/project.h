// The restrictions of Argo CD's AppProject. `project` is its spec, with `name` and `namespace`. Pure.
#pragma once

#include "delivery/gitops/applications/names.h"
#include "kube/api/catalog.h"

namespace skerry::gitops {

// Forbidden for a repository that the project does not allow, and for a restriction that Skerry cannot enforce.
Status check_project_sources(const Json& project, const std::vector<std::string>& repository_urls);

// `project.cluster`: the {name, server} of this cluster.
Status check_project_destination(const Json& project, const std::string& ns);

// Forbidden for an object whose kind or namespace the project does not allow. They are written as the administrator, so
// those that Skerry would act on with their author's rights get the tenant's mark, if the project confines them.
Status enforce_project(const Json& project, std::vector<Json>& objects, const api::Catalog& catalog);

// Without case, a final slash or ".git".
std::string comparable_url(std::string_view url);

}  // namespace skerry::gitops
