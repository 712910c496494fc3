// Defaults: the objects every cluster has: namespaces, roles and bindings, priority classes. The Service "kubernetes"
// is made where it is looked after, by the controllers (`api_endpoints`).
#pragma once

#include <string>

#include "kube/client/client.h"
#include "lib/base/result.h"

namespace skerry::apiserver {

// The ConfigMap in kube-system that is written last.
inline constexpr const char* kLastDefault = "extension-apiserver-authentication";

// Makes what is missing and completes what is there. Idempotent. The servers behind this one (APIServices) are told
// both authorities: who signs clients' certificates, and who that of whoever may say in headers for whom he asks.
Status ensure_defaults(client::Client& client, const std::string& client_ca_pem, const std::string& front_proxy_ca_pem);

}  // namespace skerry::apiserver
