// What is shared by those who make the server's own Sources and Applications.
#pragma once

#include <functional>

#include "kube/client/add_on.h"
#include "kube/client/controller.h"

namespace skerry::gitops {

// Work that is done at the start, on request, and again until it succeeds.
class Chore final : public client::AddOn, client::Reconciler {
 public:
  Chore(Executor& executor, std::string name, std::function<Status()> work)
      : name_(std::move(name)), work_(std::move(work)), controller_("gitops", *this, executor) {}

  void request() { controller_.enqueue(name_); }
  void start() override;
  void stop() override { controller_.stop(); }

 private:
  Result<client::Outcome> reconcile(const client::Key& key) override;

  const std::string name_;
  const std::function<Status()> work_;
  client::Controller controller_;
};

// In kube-system, by server-side apply: what people add to it stays.
Status apply_own(client::Client& client, const api::Gvr& gvr, const char* kind, const std::string& name, Json object,
                 bool namespaced = true);

}  // namespace skerry::gitops
