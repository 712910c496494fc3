// The folder server/manifests: the Source kube-system/manifests, and an Application for each file.
//
// In two parts, so that an empty folder does not bring GitOps to life.
#pragma once

#include "delivery/gitops/part.h"

namespace skerry::gitops {

// Always there: a thread that sleeps until the folder changes, and then makes or touches the Source.
Result<std::unique_ptr<client::AddOn>> watch_manifests(client::AddOnContext& context);
// A Guest: whenever that Source changes it is given the files, and the Applications are made to agree with them.
Result<std::unique_ptr<client::AddOn>> supply_manifests(client::AddOnContext& context, Sources& sources);

}  // namespace skerry::gitops
