#include "delivery/fleet/hub/peer.h"

#include <algorithm>

#include "delivery/fleet/replication/secret_data.h"
#include "kube/api/servers.h"
#include "lib/base/log.h"
#include "lib/base/url.h"
#include "lib/http/dial.h"

namespace skerry::fleet {
namespace {

// Keys of the ConfigMap. The leader's value is "https://ADDRESS:PORT", and a hub's is "API_URL SITE_URL".
constexpr char kLeaderEntry[] = "leader";
constexpr std::string_view kHubEntryPrefix = "hub.";
// Keys of the queue. The relay has its own, so that it never waits for a write.
constexpr char kRelayTask[] = "relay", kPublishTask[] = "publish", kPruneTask[] = "prune";
constexpr seconds kPeerRetry{1}, kPruneInterval{60};

Result<os::SocketAddress> parse_endpoint(const std::string& endpoint) {
  const http::UrlParts url = TRY(http::parse_url(endpoint));
  return os::SocketAddress(TRY(IpAddress::parse(url.host)), url.port);
}

}  // namespace

HubList HubList::from_config_map(const Json& map) {
  HubList list;
  const Json& data = json::object_or_empty(json::find(map, "data"));
  for (const auto& item : data.items()) {
    if (!item.key().starts_with(kHubEntryPrefix)) continue;
    ++list.count;
    const std::string entry = json::str(data, item.key());
    const std::string url(split(entry, ' ').back());
    if (!url.empty() && std::ranges::count(list.urls, url) == 0) list.urls.push_back(url);
  }
  return list;
}

HubPeer::HubPeer(client::Client& client, Executor& executor, Self self)
    : client_(client),
      self_(std::move(self)),
      controller_("hub-peer", *this, executor, 2),
      hubs_(client, executor, api::kConfigMaps, {kSharedNamespace, "", std::string("metadata.name=") + kHubsMap}) {
  hubs_.add_handler([this](const api::ObjectPtr&, const api::ObjectPtr&) {
    controller_.enqueue(kRelayTask);
    controller_.enqueue(kPublishTask);
  });
}

void HubPeer::start() {
  controller_.enqueue(kPublishTask);
  controller_.enqueue_after(kPruneTask, kPruneInterval);
  controller_.start();
  hubs_.start();
}

void HubPeer::stop() {
  hubs_.stop();
  controller_.stop();
  const MutexLock lock(mutex_);
  relay_.reset();
}

void HubPeer::set_leads(bool leads) {
  {
    const MutexLock lock(mutex_);
    leads_ = leads;
    if (leads) relay_.reset();
  }
  controller_.enqueue(kRelayTask);
  controller_.enqueue(kPublishTask);
}

Result<client::Outcome> HubPeer::reconcile(const client::Key& key) {
  if (key == kPruneTask) {
    (void)remove_former_hubs();  // The next interval tries again.
    return client::Outcome{kPruneInterval};
  }
  if (key == kPublishTask) return client::Outcome{publish() ? seconds(0) : kPeerRetry};
  TRY(update_relay());
  return client::Outcome{};
}

std::string HubPeer::own_endpoint() const {
  return "https://" + url_host(self_.address.str()) + ":" + std::to_string(self_.port);
}

// A new leader gets a new relay. That closes the connections to the old one, which may have died without closing them.
Status HubPeer::update_relay() {
  const api::ObjectPtr map = hubs_.get(api::make_key(kSharedNamespace, kHubsMap));
  const std::string leader = map ? json::str(map->json(), {"data", kLeaderEntry}) : "";
  const MutexLock lock(mutex_);
  if (relay_ && leader == relayed_to_) return {};
  relay_.reset();
  if (leads_ || leader.empty() || leader == own_endpoint()) return {};
  const os::SocketAddress target = TRY(parse_endpoint(leader));
  relay_ = TRY(Relay::start({self_.bind_address, self_.port}, target));
  relayed_to_ = leader;
  LOG_INFO("hub", "relaying sites from port " << self_.port << " to the leader at " << leader);
  return {};
}

Status HubPeer::publish() {
  const Json before = TRY(read_or_new(client_, api::kConfigMaps, kHubsMap));
  Json map = before;
  map["data"][std::string(kHubEntryPrefix) + self_.name] = self_.api_url + " " + self_.site_url;
  if (const MutexLock lock(mutex_); leads_) map["data"][kLeaderEntry] = own_endpoint();
  return map == before ? Status() : write_back(client_, api::kConfigMaps, map);
}

Status HubPeer::remove_former_hubs() {
  if (const MutexLock lock(mutex_); !leads_) return {};
  const Json slice = TRY(client_.get(api::kEndpointSlices, "default", "kubernetes"))->json();
  const auto servers = api::servers_in(json::str(slice, {"metadata", "annotations", api::kServersAnnotation}));
  const Json before = TRY(read_or_new(client_, api::kConfigMaps, kHubsMap));
  const Json& data = json::object_or_empty(json::find(before, "data"));
  Json map = before;
  for (const auto& item : data.items()) {
    const std::string entry = json::str(data, item.key());
    const std::string api_url = entry.substr(0, entry.find(' '));
    if (item.key().starts_with(kHubEntryPrefix) && api_url != self_.api_url &&
        std::ranges::count(servers, api_url) == 0)
      map["data"].erase(item.key());
  }
  return map == before ? Status() : write_back(client_, api::kConfigMaps, map);
}

}  // namespace skerry::fleet
