// The restrictions of Argo CD's AppProject. `project` is its spec, with `name`. Pure.
#pragma once

#include "gitops/applications/names.h"

namespace skerry::gitops {

// Forbidden for a repository that the project does not allow, and for a restriction that Skerry cannot enforce.
Status check_project_sources(const Json& project, const std::vector<std::string>& repository_urls);

// `project.cluster`: the {name, server} of this cluster.
Status check_project_destination(const Json& project, const std::string& ns);

// Its kind and its namespace.
Status check_project_object(const Json& project, const ObjectId& id);

// Without case, a final slash or ".git".
std::string comparable_url(std::string_view url);

}  // namespace skerry::gitops
