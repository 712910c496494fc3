// What all calls out of the cluster share: the forward proxy, retries and the uplink budget. Like the environment that
// the proxy comes from, the settings are process-wide. Thread-safe.
//
// A client connects directly unless it opts in, so probes, peers, nodes and Services never use the proxy. It opts in by
// setting ClientOptions::proxy to kOutboundProxy or kImagePullProxy, which select a proxy for each URL and redirect.
// The exception is an agent's server: see set_server_urls().
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/base/uplink_allowance.h"
#include "lib/http/client.h"
#include "lib/http/proxy_rules.h"

namespace skerry::http {

inline constexpr char kOutboundProxy[] = "<outbound>";
inline constexpr char kImagePullProxy[] = "<image pull>";  // CONTAINERD_HTTP_PROXY and so on take precedence

inline bool is_automatic_proxy(const std::string& proxy) { return proxy == kOutboundProxy || proxy == kImagePullProxy; }

// The options of a client that leaves the cluster. It uses the forward proxy unless it names its own, repeats a request
// after a short Retry-After (retries.h), and counts its traffic against the uplink budget. Like every client, it trusts
// the host's CAs unless it names its own, and has the timeouts of ClientRequest.
ClientOptions outbound_options(ClientOptions options = {});
// The same for a download that counts its own bytes, because it pauses when the budget is used up.
ClientOptions download_options(ClientOptions options = {});

void set_uplink_meter(std::weak_ptr<UplinkAllowance::Keeper> meter);
// `peer` is the IP address that was connected to, or empty for a proxy. The LAN and the cluster are not counted.
void count_uplink_traffic(const std::string& peer, uint64_t bytes);

// Fields that are not empty replace those of the environment.
void set_proxy_settings(const ProxyRules& settings);
// The cluster's own ranges and domains, in the syntax of NO_PROXY.
void set_cluster_no_proxy(std::string no_proxy);
// Every client without a proxy of its own reaches these URLs by the route that works. A server on a subnet of this
// host is always reached directly. For another private address the direct route is tried first, and for a public one
// the proxy.
void set_server_urls(const std::vector<std::string>& urls);

// The proxy for one request of a client whose ClientOptions::proxy is `option`; empty: none. May block to look up the
// name of a server. BadRequest if the proxy is malformed.
Result<std::string> select_proxy(const std::string& option, const std::string& url);
// Reports that no connection could be made with what select_proxy() returned. True if it may select another route next.
bool report_connect_failure(const std::string& option, const std::string& url, const std::string& proxy);

}  // namespace skerry::http
