// Watches the objects of Flux, and passes each new result to the Providers of the Alerts that select it.
#pragma once

#include "delivery/gitops/sources/sources.h"
#include "kube/client/add_on.h"

namespace skerry::gitops::notifications {

// A Guest of part.h. It watches nothing but CRDs until Skerry has installed those of Flux.
Result<std::unique_ptr<client::AddOn>> make_notifier(client::AddOnContext& context, Sources& sources);

}  // namespace skerry::gitops::notifications
