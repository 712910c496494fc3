// ImagePins: at a site, appends to the images of pods the digests that its hub has resolved (docs/fleet/images.md).
#pragma once

#include <memory>

#include "control/admission/plugin.h"
#include "kube/api/image_pins.h"

namespace skerry::admission {

// `existing` is the stored spec, or null for a new pod. An update that names the same tag keeps the image that the pod
// has, so it restarts no container.
void pin_pod_images(Json& spec, const Json& existing, const api::ImagePins& pins);

std::unique_ptr<Plugin> make_image_pins(Reader reader);

}  // namespace skerry::admission
