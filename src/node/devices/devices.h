// Devices: what the passes of pods ask of device plugins and of the drivers of claims. No call waits for one of them.
// Any thread.
#pragma once

#include <functional>
#include <memory>
#include <set>

#include "node/devices/grant.h"
#include "node/plugins/plugins.h"
#include "node/sync/mirror.h"
#include "node/sync/node_state.h"

namespace skerry::agent {

class Devices {
 public:
  struct Parts {  // all outlive it
    std::string node_name;
    Mirror& mirror;
    NodeState& state;
    Plugins& plugins;  // starts after it, and stops before
    client::Client& uplink;
    Executor& uplink_work;
    std::function<void(const std::string& pod_uid)> wake;
    std::function<void(Json resources)> advertise;  // see node_resources.h
  };
  explicit Devices(const Parts& parts);
  ~Devices();
  void start();
  void stop();

  // Before each start of a container, and again until it is ready.
  DeviceGrant ask(const DeviceAsk& ask);
  // Nothing of the pod runs any more, or ever will.
  void release(const std::string& uid);
  std::set<std::string> pods() const;  // that have asked, also in an earlier life, and are not released
  void add_health(const Json& pod, Json& pod_status) const;
  // These two return messages of the PodResources API.
  Json assigned(const Json& pod, const Json& container) const;
  Json allocatable() const;
  // The Node as admission is to see it: for the resources of plugins a pod waits, and is not refused.
  Json without_their_resources(Json node) const;

 private:
  struct State;
  const std::unique_ptr<State> state_;
};

}  // namespace skerry::agent
