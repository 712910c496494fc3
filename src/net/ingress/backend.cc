#include "net/ingress/backend.h"

#include <algorithm>

namespace skerry::ingress {
namespace {

constexpr seconds kAvoidFailedPod{10};

// FNV-1a: the same on every node.
std::string token_of(const Target& target, const Endpoint& endpoint) {
  uint64_t hash = 0xcbf29ce484222325;
  for (char c : endpoint.address.str() + target.service + std::to_string(endpoint.port))
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return std::to_string(hash);
}

// By the default size of a node's pod CIDR. A wrong guess only changes the order in which pods are tried.
bool probably_share_node(const Pod& a, const Pod& b) {
  return IpRange(a.endpoint.address, a.endpoint.address.is_v4() ? 24 : 64).contains(b.endpoint.address);
}

}  // namespace

void Pod::note_unreached(MonoTime now) {
  doubted = true;
  avoided_until = now + kAvoidFailedPod;
}

void Backend::set_endpoints(const std::vector<Endpoint>& endpoints) {
  const std::vector<PodPtr> before = std::exchange(pods, {});
  for (const Endpoint& endpoint : endpoints) {
    const auto had = std::ranges::lower_bound(before, endpoint, {}, &Pod::endpoint);
    const bool stays = had != before.end() && (*had)->endpoint == endpoint;
    pods.push_back(stays ? *had : std::make_shared<Pod>(Pod{endpoint, token_of(target, endpoint)}));
  }
}

PodPtr Backend::choose(std::string_view token, MonoTime now, const Pod* lost) {
  if (pods.empty()) return nullptr;
  const auto takes = [now](Pod& pod) {
    if (pod.avoided_until > now) return false;
    if (pod.doubted) pod.note_unreached(now);
    return true;
  };
  if (!token.empty())
    for (const PodPtr& pod : pods)
      if (pod->token == token && takes(*pod)) return pod;
  for (size_t i = 0; lost && i < pods.size(); i++)
    if (const PodPtr& pod = pods[next++ % pods.size()]; !probably_share_node(*pod, *lost) && takes(*pod)) return pod;
  for (size_t i = 0; i < pods.size(); i++)
    if (const PodPtr& pod = pods[next++ % pods.size()]; takes(*pod)) return pod;
  return pods[next++ % pods.size()];
}

bool Backend::has_alternative_to(const Pod& pod, MonoTime now) const {
  return std::ranges::any_of(pods, [&](const PodPtr& one) { return one.get() != &pod && one->avoided_until <= now; });
}

bool Backend::has(std::string_view token) const { return std::ranges::count(pods, token, &Pod::token) > 0; }

std::string Backend::token_for(std::string_view client) const {
  const auto rank = [&](const PodPtr& pod) { return std::hash<std::string>()(std::string(client) + pod->token); };
  return pods.empty() ? "" : (*std::ranges::max_element(pods, {}, rank))->token;
}

void Switchboard::set(Setup next) {
  std::map<Target, BackendPtr> before;
  for (const BackendPtr& backend : std::exchange(backends, {})) before[backend->target] = backend;
  setup = std::move(next);
  for (const Target& target : setup.table->targets) {
    const http::SslContext tls = target.tls ? setup.pod_tls.at(backends.size()) : nullptr;
    BackendPtr backend = before[target];
    // A connection that was made on other terms is not used again.
    if (!backend || backend->tls != tls) backend = std::make_shared<Backend>(Backend{.target = target, .tls = tls});
    backend->set_endpoints(setup.endpoints[backends.size()]);
    backend->tally = setup.tallies.at(target.service);
    backends.push_back(backend);
  }
}

}  // namespace skerry::ingress
