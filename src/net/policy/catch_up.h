// CatchUp: has the mirror got the policies that there were when a pod was created?
//
// It has if their digest is the one on the pod. Else it is behind, or they were changed since: then the server is asked
// what there is now, until the mirror has just that. Thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"
#include "net/policy/view.h"

namespace skerry::policy {

class CatchUp final : client::Reconciler {
 public:
  // One thread of `executor` may wait for the server.
  CatchUp(const View& view, client::Client& uplink, Executor& executor);

  // Never waits. False: ask again.
  bool is_done(const std::string& uid, const std::string& ns, const std::string& stamp);
  void forget(const std::string& uid) { questions_.lock()->erase(uid); }
  void stop() { controller_.stop(); }

 private:
  struct Question {
    std::string ns;
    std::optional<std::string> answer{};
  };
  Result<client::Outcome> reconcile(const client::Key& uid) override;
  Result<std::string> servers_digest(const std::string& ns);

  const View& view_;
  client::Client& uplink_;
  Guarded<std::map<std::string, Question>> questions_;
  client::Controller controller_;
};

}  // namespace skerry::policy
