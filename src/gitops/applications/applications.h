// The controller of the kind Application.
#pragma once

#include "gitops/part.h"
#include "render/isolated.h"

namespace skerry::gitops {

std::unique_ptr<client::AddOn> make_applications(client::AddOnContext& context, Sources& sources,
                                                 std::unique_ptr<render::Renderer> renderer);

}  // namespace skerry::gitops
