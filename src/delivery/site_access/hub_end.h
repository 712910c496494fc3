// HubEnd: asks sites to open their tunnels, and hands requests to those. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "delivery/fleet/hub/feature.h"
#include "delivery/site_access/hub_tunnel.h"
#include "kube/client/add_on_slot.h"

namespace skerry::site_access {

class HubEnd;
using HubEndSlot = client::AddOnSlot<HubEnd>;

class HubEnd final : public fleet::HubFeature {
 public:
  // It is in `slot` from start() to stop().
  HubEnd(client::AddOnContext& context, std::shared_ptr<HubEndSlot> slot);

  void start() override;
  void stop() override;
  std::string metrics() const override;
  void connected(const fleet::VisitPtr& visit, Json& welcome) override;
  bool handles(fleet::FrameType type) const override { return type == fleet::FrameType::kAccessReply; }
  Status receive(const fleet::VisitPtr& visit, const fleet::Frame& frame) override;
  std::optional<Status> serve(const http::Request& request, http::ResponseWriter& writer) override;

  Result<api::ObjectPtr> find_site(const std::string& name) const;
  // Does not wait. Later errors go to Exchange::fail().
  Status send(const std::string& site, const ExchangePtr& exchange);

 private:
  // A site that is in use: it has been asked for a tunnel, or has one.
  struct Session {
    std::string ticket{};  // empty once the tunnel has come
    MonoTime asked{};
    std::vector<ExchangePtr> waiting{};
    std::shared_ptr<HubTunnel> tunnel{};

    void fail_waiting(const Error& error);
  };
  struct State {
    std::map<std::string, std::weak_ptr<fleet::Visit>> visits{};
    std::map<std::string, Session> sessions{};
    bool is_ticking = false;
  };
  Status accept_tunnel(const http::Request& request, http::ResponseWriter& writer);
  void tick();
  void install_roles();

  client::AddOnContext& context_;
  const std::shared_ptr<HubEndSlot> slot_;
  const std::shared_ptr<size_t> spare_ = std::make_shared<size_t>(tunnel::Switchboard::kSpare);
  Guarded<State> state_;
  Executor timers_;
};

}  // namespace skerry::site_access
