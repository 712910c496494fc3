// LocalClient: client::Client inside the API server's process, over the pipeline, with an identity of its own.
#pragma once

#include <string>

#include "kube/api/request.h"
#include "kube/client/client.h"
#include "lib/base/executor.h"

namespace skerry::apiserver {

class Pipeline;

// A component of this process: `system:kube-controller-manager` and the like, also in system:masters, as whoever shares
// the process could do anything anyway; the name is what audits and messages show.
api::UserInfo component_identity(const std::string& name);

// Watches deliver on the executor's threads. It is never given what may be out of date: without a majority it fails.
class LocalClient final : public client::Client {
 public:
  // kWhileLeading: for what is done once in a cluster. Its requests fail when another server leads, also where this one
  // has stood still and does not know that yet.
  enum class When { kAlways, kWhileLeading };
  LocalClient(Pipeline& pipeline, Executor& executor, api::UserInfo identity, When when = When::kAlways)
      : pipeline_(pipeline), executor_(executor), identity_(std::move(identity)), when_(when) {}

  Result<api::Response> send(api::Request request) override;
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override;

 private:
  Status may_ask(const api::Request& request);

  Pipeline& pipeline_;
  Executor& executor_;
  api::UserInfo identity_;
  const When when_;
};

}  // namespace skerry::apiserver
