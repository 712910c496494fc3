// HeldBack: the uplink of the outbox and of events where statuses wait for cheap hours (UplinkTerms::statuses_wait).
//
// What is to wait finds no server, and both know what to do then: keep it, and try again in a few seconds.
#pragma once

#include "kube/client/client.h"
#include "kube/client/object_source.h"
#include "lib/base/uplink_allowance.h"

namespace skerry::agent {

// Pure: may that patch of its status wait? Not that of a pod that is urgent, starts, gets ready or ends: somebody
// waits for these, and only so he learns what a pod waits for.
bool status_can_wait(const Json& pod, const Json& patch);

class HeldBack final : public client::Client {
 public:
  // References outlive it.
  HeldBack(client::Client& uplink, client::ObjectSource& pods, UplinkAllowance allowance)
      : uplink_(uplink), pods_(pods), allowance_(std::move(allowance)) {}

  Result<api::Response> send(api::Request request) override;
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override {
    return uplink_.watch(std::move(request), std::move(handler));
  }
  void on_return(std::weak_ptr<const std::function<void()>> heard) override { uplink_.on_return(std::move(heard)); }

 private:
  bool can_wait(const api::Request& request) const;

  client::Client& uplink_;
  client::ObjectSource& pods_;
  const UplinkAllowance allowance_;
};

}  // namespace skerry::agent
