// ServiceRange: ServiceCIDRs, the ranges from which Services get their addresses.
//
// One counts once it is Ready (control/registry/service_allocator.h). A finalizer keeps it while a Service has an
// address that no other range has. "kubernetes" shows the ranges of the settings, and is made again when it is gone or
// shows others.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "control/controllers/part.h"
#include "lib/base/ip_address.h"

namespace skerry::controllers {

class ServiceRange final : public Part {
 public:
  // The settings: of Services, and of pods.
  ServiceRange(Context& context, std::vector<std::string> cidrs, const std::vector<std::string>& pod_cidrs);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  Status keep_own(const api::ObjectPtr& existing);
  Result<Outcome> release(const api::Object& range);
  // Empty: nothing speaks against it.
  std::string objection(const Json& range);
  // The key of a Service that needs it; empty: none does.
  std::string user_of(const Json& range);
  Status set_ready(Json range, const char* status, const char* reason, const std::string& message);

  const std::vector<std::string> cidrs_;
  const std::vector<IpRange> pods_;
  std::map<Key, MonoTime> leaving_since_;  // used by one reconcile at a time
};

}  // namespace skerry::controllers
