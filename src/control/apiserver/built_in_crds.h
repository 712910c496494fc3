// Lets `helm install` replace a CRD that Skerry installed for a built-in controller, such as those of Argo Rollouts.
//
// Helm refuses a chart if one of its objects exists without the annotations of the release, and the release's name is
// not known before. So for Helm, a CRD that nobody has changed does not exist, and creating it replaces it. Its custom
// resources stay. CRDs of Skerry's own and of Kubernetes' groups are left out: charts look those up to detect features.
//
// The same holds for the built-in RuntimeClasses and the CRDs of api::yields_to_any_installer(), which any client may
// create again.
#pragma once

#include "kube/api/request.h"

namespace skerry::apiserver {

// The name of the CRD that Helm reads or installs with this request; otherwise empty.
std::string crd_requested_by_helm(const api::Request& request);

// `existing`: that CRD. Returns NotFound for a read, or changes a write so that it replaces the CRD. Does nothing
// unless the CRD is as Skerry installed it.
Status yield_to_helm(const api::Object& existing, api::Request& request);

}  // namespace skerry::apiserver
