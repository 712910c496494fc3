#include "app/config/proxy_settings.h"

#include "lib/base/strings.h"
#include "lib/http/outbound.h"

namespace skerry::app {

Status use_proxy_settings(const Options& options) {
  if (!options.has("http-proxy")) return {};
  for (const std::string name : {"http-proxy", "https-proxy"}) {
    if (options.text(name).empty()) continue;
    if (const auto proxy = http::normalize_proxy(options.text(name)); !proxy)
      return Error(Reason::kBadRequest, name + ": " + proxy.error().message);
  }
  http::set_proxy_settings({.http = options.text("http-proxy"),
                            .https = options.text("https-proxy"),
                            .no_proxy = join(options.list("no-proxy"), ",")});
  return {};
}

void allow_proxy_for_server(const Options& options) {
  std::vector<std::string> urls = options.list("fallback-server");
  urls.push_back(options.text("server"));
  http::set_server_urls(urls);
}

void exempt_cluster_from_proxy(const api::ClusterConfig& cluster) {
  std::vector<std::string> entries{".svc", "." + cluster.cluster_domain};
  for (const IpRange& range : cluster.cluster_cidrs) entries.push_back(range.str());
  for (const IpRange& range : cluster.service_cidrs) entries.push_back(range.str());
  http::set_cluster_no_proxy(join(entries, ","));
}

}  // namespace skerry::app
