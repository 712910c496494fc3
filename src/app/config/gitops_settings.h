// The repository that the settings of a server name.
#pragma once

#include "app/config/options.h"
#include "delivery/gitops/own/repository.h"

namespace skerry::app {

gitops::RepositorySettings repository_settings(const Options& options);  // without a URL where there is none

}  // namespace skerry::app
