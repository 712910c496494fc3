// Drivers: the CSI drivers that have registered on this node, and what the API says of them: the CSINode, and the
// Node's topology labels. A driver can be used as soon as it has registered; the server hears of it when it is there.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "kube/client/controller.h"
#include "kube/client/server_away.h"
#include "lib/base/guarded.h"
#include "node/plugins/grpc/method.h"
#include "node/plugins/grpc/plugin_registry.h"
#include "node/volumes/csi/surroundings.h"

namespace skerry::agent::csi {

class Drivers final : private client::Reconciler {
 public:
  explicit Drivers(const Surroundings& node);
  void stop();  // calls end at once

  Status add(const grpc::Plugin& plugin);
  void remove(const grpc::Plugin& plugin);
  // The Node object is another one.
  void announce_again();

  // Any thread; blocks for up to two minutes. ServiceUnavailable: it has not registered.
  Result<Json> call(const std::string& driver, const grpc::Method& method, const Json& request) const;

 private:
  struct Registered {
    grpc::Plugin plugin;
    Json info;
  };
  std::optional<Registered> newest(const std::string& driver) const;
  Result<client::Outcome> reconcile(const client::Key& driver) override;
  Status announce(const std::string& driver, const Json& info);
  Status write_csi_node(const api::Meta& node, const std::string& driver, const Json& entry);

  const Surroundings& node_;
  grpc::Cancel cancel_;
  Guarded<std::vector<Registered>> registered_;  // the oldest first
  client::Controller queue_;
  client::OnReturn on_return_;
};

}  // namespace skerry::agent::csi
