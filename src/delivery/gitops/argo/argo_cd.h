// Argo CD's Application, ApplicationSet and AppProject as a Dialect (docs/gitops/argo-cd.md).
#pragma once

#include "delivery/gitops/translate/dialect.h"

namespace skerry::gitops {

std::unique_ptr<Dialect> make_argo_cd();

}  // namespace skerry::gitops
