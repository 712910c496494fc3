// Follower: a node's part in the sleep of spares (kube/api/spare.h). As a spare, it reports whether it can be woken,
// and powers off. For the other spares of its LAN, it sends magic packets.
//
// Threads: one, from the first spare on.
#pragma once

#include <string>

#include "kube/api/spare.h"
#include "kube/client/client.h"
#include "kube/client/object_source.h"
#include "lib/os/fd.h"
#include "ops/upgrade/lazy_controller.h"

namespace skerry::wake {

struct Host {
  std::string node, boot_id;
  bool is_server = false;
};

class Follower final : client::Reconciler {
 public:
  // References outlive it, and `nodes` calls no handler after it is gone.
  Follower(Host host, client::ObjectSource& nodes, client::Client& uplink, const Clock& clock);
  ~Follower() override { stop(); }
  void stop() { controller_.stop(); }

 private:
  Result<client::Outcome> reconcile(const client::Key& name) override;
  Result<client::Outcome> send_packets(const Json& node) const;
  Result<client::Outcome> follow(const Json& node);
  api::spare::Report observe(const Json& node, const api::spare::State& state);
  Status power_off(api::spare::Report report);
  Status annotate(const Json& report, const std::string& resource_version = "");

  const Host host_;
  client::ObjectSource& nodes_;
  client::Client& uplink_;

  // The reconciler's own.
  os::Fd listener_;
  std::string obeyed_id_, failure_;  // The last attempt for which `poweroff` ran, and its error.

  upgrade::LazyController controller_;
};

}  // namespace skerry::wake
