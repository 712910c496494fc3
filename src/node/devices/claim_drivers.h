// ClaimDrivers: has the drivers of dynamic resource allocation prepare the claims of this node's pods, and unprepare
// them behind the last.
//
// One reconciler, keyed by driver, makes all calls. A claim is a note of the mirror, on the disk, before its driver
// first hears of it, so that none stays prepared for ever. Any thread.
#pragma once

#include <map>
#include <set>

#include "kube/api/devices.h"
#include "kube/client/controller.h"
#include "node/devices/claim_health.h"
#include "node/devices/grant.h"
#include "node/devices/parts.h"
#include "node/plugins/grpc/method.h"
#include "node/plugins/grpc/plugin_registry.h"

namespace skerry::agent {

class ClaimDrivers final : public client::Reconciler {
 public:
  explicit ClaimDrivers(DeviceParts parts);
  void start();
  void stop();

  Status add_driver(grpc::Plugin plugin);
  bool remove_driver(const grpc::Plugin& plugin);  // true: it was the last of its name

  // No container starts before all claims of its pod are prepared.
  void ask(const DeviceAsk& ask, DeviceGrant& grant);
  void release(const std::string& uid);
  std::set<std::string> pods() const;
  Json assigned(const DeviceAsk& ask) const;
  void add_health(const Json& pod, Json& status) const;

  Result<client::Outcome> reconcile(const client::Key& driver) override;

 private:
  using Sandboxes = std::map<std::string, std::string>;  // by pod
  // One driver's part in one allocation of a claim.
  struct Preparation {
    std::string driver;
    Json claim;                      // namespace, name, uid
    std::vector<std::string> holds;  // what no other may have meanwhile: the claim's uid, devices that are not shared
    Sandboxes wanted, prepared;
    bool begun = false;  // the driver may have heard of it
    Json devices;        // as it has answered
    std::string problem;
  };

  Result<Json> reserved_claim(const Json& pod, const api::PodDeviceClaim& wanted) const;
  // These with the lock held.
  void watch_health(const std::string& driver);
  Json health_of(const std::string& uid, const std::string& claim, const std::string& request) const;
  const Preparation& want(const DeviceAsk& ask, const Json& claim, const std::string& driver);
  Status check_free(const Preparation& wanted) const;
  void save(const std::string& key, const Preparation& preparation);

  Status prepare(const std::string& key);
  Status unprepare(const std::string& key);
  Result<Json> call(const Preparation& preparation, const grpc::Method& method) const;

  const DeviceParts parts_;
  mutable Mutex mutex_;                              // guards all but the controller
  std::vector<grpc::Plugin> drivers_;                // the newest first; its first version is the one that is spoken
  std::map<std::string, Preparation> preparations_;  // by their notes' keys; only the reconciler removes one
  Backoffs retries_{milliseconds(250), seconds(60)};
  ClaimHealth health_;
  client::Controller controller_;
};

}  // namespace skerry::agent
