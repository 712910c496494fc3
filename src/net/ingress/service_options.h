// What the Service behind a path changes about its route: Traefik's annotations, and an ExternalName. Pure.
#pragma once

#include "net/ingress/annotations.h"
#include "net/ingress/references.h"

namespace skerry::ingress {

struct ServiceOptions {
  Target target{};
  std::string cookie{}, cookie_attributes{};  // as in Policy
  std::vector<std::string> not_honoured{}, closed_by{};
};

// `target` is the path's backend as the Ingress describes it, and `service` is its Service or null.
ServiceOptions read_service_options(Target target, const Json& service, const Annotated& ingress,
                                    References& references);

}  // namespace skerry::ingress
