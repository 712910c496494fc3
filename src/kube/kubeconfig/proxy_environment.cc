#include "kube/kubeconfig/proxy_environment.h"

#include "lib/base/url.h"
#include "lib/http/proxy_rules.h"

namespace skerry::kubeconfig {

std::string proxy_from_environment(const std::string& url, const Environment& environment) {
  const auto target = Url::parse(url);
  if (!target) return {};
  const auto rules = http::ProxyRules::from_variables([&](const std::string& name) { return environment.get(name); });
  const std::string proxy = rules.proxy_for(*target);
  return proxy.empty() || proxy.find("://") != proxy.npos ? proxy : "http://" + proxy;
}

Status check_proxy_url(const std::string& url) {
  const auto parsed = Url::parse(url);
  if (!parsed) return Error(Reason::kBadRequest, "failed to parse: \"" + url + "\" is no URL with a scheme and a host");
  if (parsed->scheme != "http" && parsed->scheme != "https" && parsed->scheme != "socks5")
    return Error(Reason::kBadRequest, "unsupported scheme \"" + parsed->scheme + "\", must be http, https, or socks5");
  return {};
}

}  // namespace skerry::kubeconfig
