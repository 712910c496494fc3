// The add-on that fills and renews the Secrets of Ingresses and Gateways (docs/networking/tls-certificates.md).
#pragma once

#include <memory>

#include "kube/client/add_on.h"
#include "net/certificates/settings.h"

namespace skerry::issuer {

// Its kinds are Ingresses, and may be this.
inline api::Gvr gateways_gvr() { return {"gateway.networking.k8s.io", "v1", "gateways"}; }

std::unique_ptr<client::AddOn> make_issuer(client::AddOnContext& context, Settings settings);

}  // namespace skerry::issuer
