// The warden, on the leading server: resolves all objects of the Gateway API, and writes what comes of it: statuses,
// fronts, plans and the charter.
#pragma once

#include "kube/api/ingress_settings.h"
#include "kube/client/add_on.h"

namespace skerry::gateway {

std::vector<api::Gvr> kinds();  // The first four are those that needs_warden() is asked about.
std::unique_ptr<client::AddOn> make_warden(client::AddOnContext& context, const api::IngressSettings& settings,
                                           bool has_load_balancer);

// Makes the class "skerry", and keeps its status: for that alone no warden is needed.
Status offer_class(client::Client& client, const Clock& clock);
bool needs_warden(const api::Object& object);
// Takes away all that a warden has set up.
Status withdraw(client::Client& client);

}  // namespace skerry::gateway
