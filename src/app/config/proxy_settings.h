// Passes the settings of the forward proxy to lib/http/outbound.h.
#pragma once

#include "app/config/options.h"
#include "kube/api/cluster_config.h"
#include "lib/base/result.h"

namespace skerry::app {

// Applies http-proxy, https-proxy and no-proxy. Call it before the first outbound request.
Status use_proxy_settings(const Options& options);

// For an agent. Servers are peers, which always reach each other directly.
void allow_proxy_for_server(const Options& options);

// Keeps requests to pods, Services and the cluster domain away from the proxy.
void exempt_cluster_from_proxy(const api::ClusterConfig& cluster);

}  // namespace skerry::app
