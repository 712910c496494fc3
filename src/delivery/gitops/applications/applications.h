// The controller of the kind Application.
#pragma once

#include "delivery/gitops/part.h"
#include "delivery/render/isolated.h"

namespace skerry::gitops {

// No `translator`: there are no dialects.
std::unique_ptr<client::AddOn> make_applications(client::AddOnContext& context, Sources& sources,
                                                 std::unique_ptr<render::Renderer> renderer,
                                                 Translator* translator = nullptr);

}  // namespace skerry::gitops
