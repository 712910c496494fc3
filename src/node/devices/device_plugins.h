// DevicePlugins: the extended resources that device plugins offer, and which pod has which of their devices.
//
// One reconciler, keyed by resource, makes all calls; so a plugin is asked one thing at a time, and no device is given
// twice. The names of resources and what pods have are notes of the mirror. Any thread.
#pragma once

#include <map>
#include <memory>

#include "kube/client/controller.h"
#include "node/devices/assign.h"
#include "node/devices/grant.h"
#include "node/devices/parts.h"
#include "node/plugins/grpc/client.h"
#include "node/plugins/grpc/server.h"

namespace skerry::agent {

class DevicePlugins final : public client::Reconciler {
 public:
  explicit DevicePlugins(DeviceParts parts);
  void start();
  void stop();

  // Serves kubelet.sock there, unless somebody else does.
  Status listen(const std::string& directory);
  // It takes the place of another plugin for the resource.
  Status add_plugin(const std::string& resource, const std::string& endpoint, const std::vector<std::string>& versions);

  void ask(const DeviceAsk& ask, DeviceGrant& grant);
  void release(const std::string& uid);
  std::set<std::string> pods() const;
  bool offers(const std::string& resource) const;  // or ever has
  Json assigned(const std::string& uid, const std::string& container) const;
  Json allocatable() const;
  // allocatedResourcesStatus of the containers in a pod's status.
  void add_health(const std::string& uid, Json& status) const;

  Result<client::Outcome> reconcile(const client::Key& name) override;

 private:
  // What a pod has of a resource.
  struct Holding {
    std::string sandbox;
    DeviceAssignment devices;
    Json answers;  // of Allocate, by container
    bool pre_start = false;
  };
  struct User {
    Holding has;
    std::string sandbox;  // that it asks for
    std::vector<DeviceNeed> needs;
    std::map<std::string, uint32_t> starting, announced;  // attempts by container, for PreStartContainer
    std::string problem;
    bool waits() const { return has.sandbox != sandbox || starting != announced; }
  };
  struct Plugin {
    std::string endpoint;
    Json options;
    std::map<std::string, bool> healthy;  // by device
    bool listed = false;                  // and it is still there
  };
  struct Resource {
    Plugin plugin;
    std::unique_ptr<grpc::Stream> stream;
    bool connected = false;
    uint64_t registrations = 0;
    std::map<std::string, User> users;  // by uid
    Backoff retry = kDeviceRetry;
  };

  Status connect(const std::string& name);
  void hear(const std::string& name, uint64_t registration, const Json* devices);
  Status serve(const std::string& name, const std::string& uid);
  Result<Holding> allocate(const std::string& name, const Plugin& plugin, const User& user, DeviceIds free) const;
  Result<Json> call(const Plugin& plugin, const grpc::Method& method, const Json& request) const;
  Result<Json> call_for_container(const Plugin& plugin, const grpc::Method& method, Json request) const;
  void advertise() const;  // with the lock held

  const DeviceParts parts_;
  mutable Mutex mutex_;                        // guards resources_ and server_
  std::map<std::string, Resource> resources_;  // none is ever removed
  std::unique_ptr<grpc::Server> server_;
  client::Controller controller_;
};

}  // namespace skerry::agent
