// HubPeer: what each of several hubs does whether it leads or not. Thread-safe.
//
// The hubs list themselves in the ConfigMap kube-system/skerry-hubs, where the leader also says where its port for
// sites is. The others relay their own port to it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "delivery/fleet/hub/relay.h"
#include "kube/client/cache.h"
#include "kube/client/controller.h"
#include "lib/base/thread.h"

namespace skerry::fleet {

inline constexpr char kHubsMap[] = "skerry-hubs";

struct HubList {
  static HubList from_config_map(const Json& map);

  size_t count = 0;
  std::vector<std::string> urls{};  // for sites
  bool operator==(const HubList&) const = default;
};

class HubPeer final : client::Reconciler {
 public:
  struct Self {
    std::string name{};
    std::string api_url{};   // as in the list of servers
    std::string site_url{};  // empty: sites are not told
    IpAddress bind_address{};
    IpAddress address{};  // at which the other hubs reach its port
    uint16_t port = 0;
  };

  HubPeer(client::Client& client, Executor& executor, Self self);
  ~HubPeer() override { stop(); }
  void start();
  void stop();
  // When it returns with `leads`, the port is free for the hub itself.
  void set_leads(bool leads);

 private:
  Result<client::Outcome> reconcile(const client::Key& key) override;
  std::string own_endpoint() const;
  Status update_relay();
  Status publish();
  Status remove_former_hubs();

  client::Client& client_;
  const Self self_;
  Mutex mutex_;
  bool leads_ GUARDED_BY(mutex_) = false;
  std::string relayed_to_ GUARDED_BY(mutex_);
  std::unique_ptr<Relay> relay_ GUARDED_BY(mutex_);
  client::Controller controller_;
  client::Cache hubs_;
};

}  // namespace skerry::fleet
