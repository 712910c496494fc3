// The admission plugin that gives new pods the resources that their VerticalPodAutoscaler recommends.
//
// It does nothing once another installation has replaced the built-in CRD.
#pragma once

#include <memory>

#include "control/admission/plugin.h"
#include "lib/base/clock.h"

namespace skerry::vpa {

std::unique_ptr<admission::Plugin> make_admission(const admission::Reader& reader, const Clock& clock);

}  // namespace skerry::vpa
