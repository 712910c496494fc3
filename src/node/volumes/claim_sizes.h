// ClaimSizes: tells claims that their volumes have grown, when the server is there. What was not told by the end of
// this process is found out again by the next.
#pragma once

#include <map>

#include "kube/api/quantity.h"
#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"
#include "node/volumes/driver.h"

namespace skerry::agent {

// The claim whose volume has that size now. It goes on waiting if it has been given more meanwhile. Pure.
Json grown_claim(Json claim, const api::Quantity& size);

class ClaimSizes final : public client::Reconciler {
 public:
  ClaimSizes(client::Client& uplink, Executor& uplink_work);
  void stop() { queue_.stop(); }

  void tell(const VolumeUse& use);  // any thread
  Result<client::Outcome> reconcile(const client::Key& claim_uid) override;

 private:
  struct Size {
    std::string ns, name;
    api::Quantity size;
  };
  Status send(const std::string& uid, const Size& size);

  client::Client& uplink_;
  Guarded<std::map<std::string, Size>> waiting_;  // by the claim's uid
  client::Controller queue_;
};

}  // namespace skerry::agent
