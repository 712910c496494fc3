// OutlineWatch: a client whose watches of Nodes ask for outlines (kube/api/node_outline.h). What the server leaves out
// of the initial events, as the node has it, is put back in: whoever watches through this sees whole listings.
#pragma once

#include <string>

#include "kube/client/client.h"
#include "kube/client/object_source.h"

namespace skerry::agent {

class OutlineWatch final : public client::Client {
 public:
  // `held`: outlines of the other nodes, and the Node `own`.
  OutlineWatch(client::Client& uplink, const client::ObjectSource& held, std::string own)
      : uplink_(uplink), held_(held), own_(std::move(own)) {}

  Result<api::Response> send(api::Request request) override { return uplink_.send(std::move(request)); }
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override;
  void on_return(std::weak_ptr<const std::function<void()>> heard) override { uplink_.on_return(std::move(heard)); }

 private:
  client::Client& uplink_;
  const client::ObjectSource& held_;
  const std::string own_;
};

}  // namespace skerry::agent
