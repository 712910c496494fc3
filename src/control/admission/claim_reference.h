// ClaimReference: protects the data of a built-in volume whose PersistentVolume is applied from an export.
//
// The export has the UID of a claim that no longer exists, so the volume would be released and its data deleted.
// Without that UID, it is reserved for the next claim of the same name.
#pragma once

#include <memory>

#include "control/admission/plugin.h"

namespace skerry::admission {

std::unique_ptr<Plugin> make_claim_reference(const Reader& reader);

}  // namespace skerry::admission
