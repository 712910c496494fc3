// ClaimHealth: what DRA drivers report about the health of their devices. Any thread.
//
// One reconciler, keyed by driver, keeps the stream open and lets reports expire. Nothing is stored: after a restart a
// device's health is Unknown until its driver reports it again.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "kube/client/controller.h"
#include "node/devices/parts.h"
#include "node/plugins/grpc/client.h"

namespace skerry::agent {

class ClaimHealth final : public client::Reconciler {
 public:
  // `changed` is called without a lock.
  ClaimHealth(Executor& executor, std::function<void(const std::string& driver)> changed);
  void start() { controller_.start(); }
  void stop();

  // An empty endpoint: the driver is gone, or does not report health. Does not wait.
  void set_driver(const std::string& driver, const std::string& endpoint);
  // A ResourceHealth without its resourceID.
  Json of(const std::string& driver, const std::string& pool, const std::string& device) const;

  Result<client::Outcome> reconcile(const client::Key& driver) override;

 private:
  struct Report {
    Json health;
    MonoTime expires;
  };
  struct Driver {
    std::string endpoint;
    std::string connected_to;  // empty: the stream has ended
    MonoTime next_try{};
    std::unique_ptr<grpc::Stream> stream;
    std::map<std::pair<std::string, std::string>, Report> reports;  // by pool and device
  };

  void hear(const std::string& driver, const Json& devices);
  void ended(const std::string& driver);

  const Clock& clock_;
  const std::function<void(const std::string&)> changed_;
  mutable Mutex mutex_;  // guards drivers_
  std::map<std::string, Driver> drivers_;
  client::Controller controller_;
};

}  // namespace skerry::agent
