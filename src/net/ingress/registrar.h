// The registrar, on the leading server: decides which Ingresses are Skerry's and whose their hosts are
// (api::IngressCharter), writes their addresses, and tells what is wrong with them.
#pragma once

#include "kube/api/ingress_settings.h"
#include "kube/client/add_on.h"

namespace skerry::ingress {

// One that is not `enabled` only takes back what an earlier one has written.
std::unique_ptr<client::AddOn> make_registrar(client::AddOnContext& context, bool enabled,
                                              api::IngressSettings settings);

// The kinds of Traefik that Ingresses can refer to. As on k3s, their CRDs are there from the start.
std::vector<api::Gvr> traefik_kinds();

}  // namespace skerry::ingress
