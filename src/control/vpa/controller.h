// The add-on that serves VerticalPodAutoscalers.
#pragma once

#include <memory>

#include "kube/client/add_on.h"

namespace skerry::vpa {

// It samples the pods of each autoscaler once in a `period`.
std::unique_ptr<client::AddOn> make_controller(client::AddOnContext& context, milliseconds period);

}  // namespace skerry::vpa
