// Server: the control plane in one simulated process, as app/server/control_plane.cc puts it together.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "app/server/cluster_work.h"
#include "control/apiserver/control_plane.h"
#include "control/apiserver/local_client.h"
#include "control/apiserver/server.h"
#include "control/registry/registry.h"
#include "kube/api/catalog.h"
#include "kube/auth/pki.h"
#include "kube/client/remote_client.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/random.h"
#include "store/store/faulty_store.h"

namespace skerry::sim {

inline constexpr const char* kServerAddress = "192.168.0.1";
inline constexpr const char* kServerUrl = "https://192.168.0.1:6443";

class Server {
 public:
  // Called each time this server begins to lead.
  using MakeAddOns = std::function<std::unique_ptr<app::ClusterWork::AllAddOns>(apiserver::Pipeline&,
                                                                                const api::Catalog&, Executor& prompt)>;

  // Everything below `folder`. Nodes and users may come when it returns, and a little before. `observe`: before anybody
  // does.
  static Result<std::unique_ptr<Server>> start(const std::string& folder,
                                               const std::function<void(registry::Registry&)>& observe,
                                               const MakeAddOns& add_ons = {});
  ~Server();  // a clean stop

  registry::Registry& registry() { return *registry_; }
  store::Store& store() { return *store_; }
  std::unique_ptr<client::Client> client() { return control_plane_->client("world"); }
  const tunnel::ServerEnd& tunnels() { return control_plane_->pipeline().tunnels(); }
  std::string join_token() const;
  client::RemoteOptions administrator() const;  // how he gets here from elsewhere
  // Controllers and scheduler run here, or seem to run on another server.
  void set_role(store::Role role) { store_->set_role(role); }

 private:
  Server() = default;
  void keep_house();

  SystemClock clock_;
  SystemRandom random_;
  Executor executor_{8, clock_}, housekeeping_{1, clock_};
  api::Catalog catalog_;
  std::unique_ptr<store::FaultyStore> store_;
  std::unique_ptr<registry::Registry> registry_;
  std::unique_ptr<auth::Pki> pki_;
  std::unique_ptr<apiserver::ControlPlane> control_plane_;
  std::unique_ptr<app::ClusterWork> work_;
  std::unique_ptr<apiserver::Server> front_;
};

}  // namespace skerry::sim
