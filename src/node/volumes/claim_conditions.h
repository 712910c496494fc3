// ClaimConditions: writes this node's conditions to claims when the server is reachable. Nothing is kept on disk: the
// caller repeats a report for as long as the claim does not show it.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"

namespace skerry::agent {

Json true_condition(const char* type, const char* reason, WallTime since, const std::string& message = "");
// When the claim's condition began, if it has that reason.
std::optional<WallTime> condition_since(const Json& claim, const char* type, const char* reason);
// The number by which a user's annotation refers to one occurrence of a condition.
std::string occurrence_token(WallTime since);

class ClaimConditions final : public client::Reconciler {
 public:
  ClaimConditions(client::Client& uplink, Executor& uplink_work);
  void stop() { queue_.stop(); }

  // `claim` is the newest known version. A null `condition` removes the one of that type. Any thread.
  void report(const Json& claim, const std::string& type, const Json& condition);
  // Drops a report that has not been sent yet.
  void withdraw(const Json& claim, const std::string& type);
  Result<client::Outcome> reconcile(const client::Key& key) override;

 private:
  struct Report {
    std::string ns, name, uid, type;
    Json condition;
  };
  Status send(const Report& report);

  client::Client& uplink_;
  Guarded<std::map<std::string, Report>> waiting_;  // By the claim's uid and the condition's type.
  client::Controller queue_;
};

}  // namespace skerry::agent
