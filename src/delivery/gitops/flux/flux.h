// Flux's kinds as a dialect (translate/dialect.h).
#pragma once

#include "delivery/gitops/translate/dialect.h"

namespace skerry::gitops {

std::unique_ptr<Dialect> make_flux();

}  // namespace skerry::gitops
