#include "lib/http/outbound.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <mutex>
#include <optional>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/http/host_location.h"

namespace skerry::http {
namespace {

ProxyRules proxy_rules_of_environment(const std::string& prefix) {
  const auto variable = [](const std::string& name) -> std::string {
    const char* value = std::getenv(name.c_str());
    return value ? value : "";
  };
  return ProxyRules::from_variables(variable, prefix);
}

struct ServerRoute {
  std::vector<IpAddress> addresses;  // as they were at the first request
  bool uses_proxy = false;
};

struct OutboundState {
  const ProxyRules environment = proxy_rules_of_environment(""), pulls = proxy_rules_of_environment("CONTAINERD_");
  std::mutex mutex;  // guards all below
  ProxyRules rules = environment;
  std::string cluster_no_proxy;
  std::weak_ptr<UplinkAllowance::Keeper> meter;
  std::map<std::string, std::optional<ServerRoute>> server_routes;  // by server_key(); none: not decided yet
};

OutboundState& outbound_state() {
  static auto* const state = new OutboundState;  // never destroyed: threads may still send while the process exits
  return *state;
}

std::string server_key(const Url& url) { return url_host(to_lower(url.host)) + ":" + url.port_or_default(); }

std::string configured_proxy(const std::string& option, const Url& url) {
  OutboundState& state = outbound_state();
  const std::lock_guard lock(state.mutex);
  if (option.empty() && !state.server_routes.contains(server_key(url))) return "";
  const std::string proxy = (option == kImagePullProxy ? state.pulls.or_else(state.rules) : state.rules).proxy_for(url);
  return proxy.empty() || matches_no_proxy(state.cluster_no_proxy, url) ? "" : proxy;
}

bool server_uses_proxy(const Url& url) {
  OutboundState& state = outbound_state();
  std::unique_lock lock(state.mutex);
  if (const auto& decided = state.server_routes[server_key(url)]) return decided->uses_proxy;
  lock.unlock();
  std::vector<IpAddress> addresses = addresses_of_host(url.host);
  const bool is_remote = locate_host(addresses) == HostLocation::kElsewhere;
  lock.lock();
  std::optional<ServerRoute>& route = state.server_routes[server_key(url)];
  if (!route) route = ServerRoute{std::move(addresses), is_remote};
  return route->uses_proxy;
}

}  // namespace

ClientOptions download_options(ClientOptions options) {
  if (options.proxy.empty()) options.proxy = kOutboundProxy;
  options.retries = true;
  return options;
}

ClientOptions outbound_options(ClientOptions options) {
  options.is_metered = true;
  return download_options(std::move(options));
}

void set_uplink_meter(std::weak_ptr<UplinkAllowance::Keeper> meter) {
  OutboundState& state = outbound_state();
  const std::lock_guard lock(state.mutex);
  state.meter = std::move(meter);
}

void count_uplink_traffic(const std::string& peer, uint64_t bytes) {
  OutboundState& state = outbound_state();
  std::unique_lock lock(state.mutex);
  const auto meter = state.meter.lock();
  if (!meter) return;
  const auto address = IpAddress::parse(peer);
  if (address && matches_no_proxy(state.cluster_no_proxy, Url::parse("http://" + url_host(peer)).value_or(Url())))
    return;
  lock.unlock();
  if (!address || locate_host({*address}) != HostLocation::kOnLink) meter->count(bytes);
}

void set_proxy_settings(const ProxyRules& settings) {
  OutboundState& state = outbound_state();
  const std::lock_guard lock(state.mutex);
  state.rules = settings.or_else(state.environment);
}

void set_cluster_no_proxy(std::string no_proxy) {
  OutboundState& state = outbound_state();
  const std::lock_guard lock(state.mutex);
  state.cluster_no_proxy = std::move(no_proxy);
}

void set_server_urls(const std::vector<std::string>& urls) {
  OutboundState& state = outbound_state();
  const std::lock_guard lock(state.mutex);
  state.server_routes.clear();
  for (const std::string& text : urls)
    if (const auto url = Url::parse(text)) state.server_routes[server_key(*url)];
}

Result<std::string> select_proxy(const std::string& option, const std::string& url) {
  if (!option.empty() && !is_automatic_proxy(option)) return option;
  const auto target = Url::parse(url);
  if (!target) return std::string();
  const std::string written = configured_proxy(option, *target);
  if (written.empty() || (option.empty() && !server_uses_proxy(*target))) return std::string();
  auto proxy = normalize_proxy(written);
  if (proxy || option.empty()) return proxy.value_or("");  // a malformed variable does not cut an agent off
  const char* names = target->scheme == "https" ? "HTTPS_PROXY or https-proxy" : "HTTP_PROXY or http-proxy";
  return Error(Reason::kBadRequest, std::string("cannot use ") + names + ": " + proxy.error().message);
}

// It looks up no name: StreamClient's one thread calls it for every stream that fails, often because DNS is down.
bool report_connect_failure(const std::string& option, const std::string& url, const std::string& proxy) {
  const auto target = option.empty() ? Url::parse(url) : std::nullopt;
  if (!target || configured_proxy(option, *target).empty()) return false;
  const bool use_proxy = proxy.empty();
  OutboundState& state = outbound_state();
  const std::lock_guard lock(state.mutex);
  std::optional<ServerRoute>& route = state.server_routes[server_key(*target)];
  if (!route || (use_proxy && locate_host(route->addresses) == HostLocation::kOnLink)) return false;
  route->uses_proxy = use_proxy;
  LOG_DEBUG("http", "trying " << server_key(*target) << (use_proxy ? " through the proxy" : " directly") << " next");
  return true;
}

}  // namespace skerry::http
