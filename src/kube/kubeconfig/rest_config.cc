#include "kube/kubeconfig/rest_config.h"

#include "lib/base/url.h"

namespace skerry::kubeconfig {

std::string RestConfig::host() const {
  const auto url = Url::parse(server);
  return url ? url->authority() : server;
}

http::ClientOptions client_options(const RestConfig& config) {
  http::ClientOptions options;
  options.tls = config.tls;
  options.unix_path = config.unix_path;
  options.proxy = config.proxy;
  options.user_agent = config.user_agent;
  options.http2 = true;
  return options;
}

}  // namespace skerry::kubeconfig
