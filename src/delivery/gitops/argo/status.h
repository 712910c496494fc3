// The status of Argo CD's Application and ApplicationSet, from that of the generated Application. Pure.
#pragma once

#include "delivery/gitops/translate/dialect.h"

namespace skerry::gitops {

Json argo_application_status(const Json& object, const Result<Translation>& outcome, WallTime now);
Json application_set_status(const Json& object, const Result<Translation>& outcome, WallTime now);

}  // namespace skerry::gitops
