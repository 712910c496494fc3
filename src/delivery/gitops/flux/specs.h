// What the specs of Flux's kinds mean in the specs of Sources and Applications. Pure.
//
// Each function notes the fields that it does not act on. It fails where going on without one would be unsafe.
#pragma once

#include "delivery/gitops/applications/names.h"
#include "kube/api/ignored_fields.h"

namespace skerry::gitops::flux {

// Of a GitRepository or OCIRepository. The Secrets that it names are in the object's namespace.
Result<Json> repository_spec(const Json& object, api::IgnoredFields& ignored);
// Of a HelmRepository, without a chart's name and version.
Json helm_repository_spec(const Json& object, api::IgnoredFields& ignored);

// Of the `verify` of an OCIRepository or a chart. Only cosign with public keys is supported.
Result<Json> cosign_verification(const api::FieldPlace& verify);

// Both lack source, include, dependsOn, and what tells `flux` of the source's files.
Result<Json> kustomization_spec(const Json& object, api::IgnoredFields& ignored);
Result<Json> helm_release_spec(const Json& object, api::IgnoredFields& ignored);

// Whether the objects of a Kustomization or HelmRelease stay when it is deleted.
bool keeps_objects(const Json& object);

}  // namespace skerry::gitops::flux
