// Relay: stands before the pods of Services that hold their connections (docs/workloads/autoscaling.md), counts these,
// and tells the server when one finds no pod.
//
// It does so also while there are pods. So nothing has to be switched when the last one goes, and what is counted is
// all that came, by whichever data plane. Threads: one, from the first such Service on.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "lib/base/backoff.h"
#include "lib/base/guarded.h"
#include "net/proxy/door.h"

namespace skerry::proxy {

struct RelayOptions {
  std::string node;
  std::vector<IpAddress> addresses;  // the node's, among its pods
  std::vector<IpRange> pods;         // of the cluster
  MayReach may_reach{};
};

class Relay final : public client::Reconciler {
 public:
  Relay(RelayOptions options, client::Client& uplink, Executor& executor);
  ~Relay() override;  // ends all connections

  // Leads the TCP frontends of a Service (null: it is gone) to doors, if it asks for that. After an Error they are as
  // they were. One caller at a time.
  Status lead(const client::Key& key, const Json& service, std::vector<Frontend>& frontends);
  // {"namespace/name": {"open": 2, "idleMs": 0}}; no idleMs before the first connection has ended. Any thread.
  Json connections() const;

  // Tells by an event that connections wait, again and again while they do.
  Result<client::Outcome> reconcile(const client::Key& key) override;

 private:
  struct Entrance {
    std::shared_ptr<Door> door;
    FairShares::Share room;
  };
  using Place = std::tuple<Frontend::Kind, IpAddress, uint16_t, bool>;  // true for Frontend::inside
  struct Held {
    std::string uid;
    std::shared_ptr<Visits> visits = std::make_shared<Visits>();
    std::map<Place, Entrance> entrances;
    Backoff again{seconds(1), seconds(15)};
    MonoTime next_call{};
  };
  Result<std::vector<Frontend>> through_doors(const client::Key& key, Held& held, std::vector<Frontend> frontends,
                                              milliseconds hold);
  Result<Entrance> open_entrance(const client::Key& key, const Held& held, const IpAddress& address);
  void tell(const client::Key& key, const std::string& uid);

  const RelayOptions options_;
  client::Client& uplink_;
  Executor& executor_;
  FairShares doors_, connections_;  // by namespace
  std::shared_ptr<http::EventLoop> loop_;
  Guarded<std::map<client::Key, Held>> held_;
  client::Controller calls_;
};

}  // namespace skerry::proxy
