// Follower: a node tries the settings that its site orders (kube/api/node_settings.h), and reports the result.
#pragma once

#include <functional>
#include <string>

#include "kube/api/node_settings.h"
#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "kube/client/object_source.h"
#include "lib/os/fd.h"
#include "ops/node_settings/store.h"
#include "ops/upgrade/lazy_controller.h"

namespace skerry::node_settings {

// What the follower needs to know of its process.
struct Host {
  SettingsStore store;
  // Returns the trial that the version needs, nothing if it changes no setting here, or why it cannot be used.
  std::function<Result<std::optional<Trial>>(const Stored&, const Version&)> check{};
  // Fails if the machine's own settings override the accepted ones.
  std::function<Status(const Stored&)> check_in_effect{};
  std::function<bool()> is_upgrading{};
  std::function<void()> restart{};
  // Fails unless the process works and, if it has a hub, reaches it. `hub` is that part of the order.
  std::function<Status(const Json& hub, int stop_fd)> probe{};
};

class Follower final : client::Reconciler {
 public:
  // The references outlive it, and `nodes` calls no handler after it is gone.
  Follower(Host host, std::string node, client::ObjectSource& nodes, client::Client& uplink, const Clock& clock);
  ~Follower() override { stop(); }
  void stop();

 private:
  using Progress = api::node_settings::Progress;

  Result<client::Outcome> reconcile(const client::Key& key) override;
  Status follow(const Progress& progress);
  Status begin(const Progress& progress, Stored stored);
  Status continue_trial(const Progress& progress, const Trial& trial);
  Result<Json> read_order(const std::string& id);
  Status report(const Progress& progress, const char* state, const std::string& message = "");

  const Host host_;
  const std::string node_;
  client::ObjectSource& nodes_;
  client::Client& uplink_;
  const Clock& clock_;
  const MonoTime started_ = clock_.mono();
  // The reconciler's own.
  bool is_restarting_ = false;
  std::string checked_id_;  // The machine's own settings change only with a restart.
  Status in_effect_;

  const os::Fd stop_;
  upgrade::LazyController controller_{"settings", *this, clock_};
};

}  // namespace skerry::node_settings
