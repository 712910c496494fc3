// A cluster directory of Flux under --gitops. The Source and the Application of that flag, "the root", take the place
// of the GitRepository and the Kustomization that `flux bootstrap` makes.
#pragma once

#include "delivery/gitops/translate/dialect.h"
#include "kube/api/ignored_fields.h"

namespace skerry::gitops::flux {

// The Source that the root Application follows. At a site, the hub supplies it.
Result<std::string> root_source_name(Lookup& lookup);
bool is_root_source(const Json& repository);
Result<bool> is_root_kustomization(Lookup& lookup, const Json& kustomization);

// Passes on what the flags do not say. `spec` is that of the Application which a Kustomization would have; null for a
// source.
Status steer_root(Lookup& lookup, const Json& object, const Json& spec, api::IgnoredFields& ignored);

// Whether it is a Deployment, Service or CRD of Flux itself.
bool installs_controller(const Json& object);
// Takes the controllers, their Services and their CRDs out of what is rendered from gotk-components.yaml, and
// a FluxInstance, unless the Flux Operator is to install them.
Status drop_controllers(const Json& application, render::Rendered& rendered, client::Client& client);
// Adds the GitRepository and the Kustomization flux-system, if the root's objects need them and lack them.
Status add_bootstrap_objects(const Json& application, render::Rendered& rendered, client::Client& client);

}  // namespace skerry::gitops::flux
