// The controller of the kind Application.
#pragma once

#include "gitops/part.h"

namespace skerry::gitops {

std::unique_ptr<client::AddOn> make_applications(client::AddOnContext& context, Sources& sources);

}  // namespace skerry::gitops
