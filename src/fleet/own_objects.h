// The objects that hub and site make.
#pragma once

#include "client/client.h"

namespace skerry::fleet {

inline constexpr char kFleetNamespace[] = "kube-system";

// By server-side apply, so that what people have set beside it stays.
Result<api::ObjectPtr> apply_own(client::Client& client, const api::Gvr& gvr, const char* kind, const std::string& ns,
                                 const std::string& name, Json object);

}  // namespace skerry::fleet
