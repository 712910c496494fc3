#include "node/devices/devices.h"

#include "lib/base/log.h"
#include "node/devices/claim_drivers.h"
#include "node/devices/device_plugins.h"
#include "node/devices/slice_sweeper.h"

namespace skerry::agent {

struct Devices::State {
  explicit State(const Parts& p)
      : calls(8, p.uplink_work.clock(), "devices"),
        plugins({p.mirror, p.state, calls, cancel, p.wake, p.advertise}),
        drivers({p.mirror, p.state, calls, cancel, p.wake, p.advertise}),
        sweeper(p.uplink, p.state, p.uplink_work, p.node_name) {}

  grpc::Cancel cancel;
  Executor calls;
  DevicePlugins plugins;
  ClaimDrivers drivers;
  SliceSweeper sweeper;
};

Devices::Devices(const Parts& parts) : state_(std::make_unique<State>(parts)) {
  State& s = *state_;
  parts.plugins.on_open([&s, directory = parts.plugins.directory() + "/device-plugins"] {
    if (const Status listens = s.plugins.listen(directory); !listens)
      LOG_ERROR("devices", "device plugins cannot register: " << listens.error().message);
  });

  grpc::PluginHandler plugins, drivers;
  plugins.add = [&s](const grpc::Plugin& p) { return s.plugins.add_plugin(p.name, p.endpoint, p.versions); };
  plugins.remove = [](const grpc::Plugin&) {};  // the end of its stream says so
  drivers.add = [&s](const grpc::Plugin& p) -> Status {
    TRY(s.drivers.add_driver(p));
    s.sweeper.came(p.name);
    return {};
  };
  drivers.remove = [&s](const grpc::Plugin& p) {
    if (s.drivers.remove_driver(p)) s.sweeper.went(p.name);
  };
  parts.plugins.handle("DevicePlugin", std::move(plugins));
  parts.plugins.handle("DRAPlugin", std::move(drivers));
}

Devices::~Devices() { stop(); }

void Devices::start() {
  state_->plugins.start();
  state_->drivers.start();
  state_->sweeper.start();
}

void Devices::stop() {
  state_->cancel.cancel();
  state_->plugins.stop();
  state_->drivers.stop();
  state_->sweeper.stop();
  state_->calls.stop();
}

DeviceGrant Devices::ask(const DeviceAsk& ask) {
  DeviceGrant grant;
  state_->plugins.ask(ask, grant);
  state_->drivers.ask(ask, grant);
  return grant;
}

void Devices::release(const std::string& uid) {
  state_->plugins.release(uid);
  state_->drivers.release(uid);
}

std::set<std::string> Devices::pods() const {
  std::set<std::string> uids = state_->plugins.pods();
  uids.merge(state_->drivers.pods());
  return uids;
}

void Devices::add_health(const Json& pod, Json& pod_status) const {
  state_->plugins.add_health(json::str(pod, {"metadata", "uid"}), pod_status);
  state_->drivers.add_health(pod, pod_status);
}

Json Devices::without_their_resources(Json node) const {
  const Json capacity = json::object_or_empty(json::find(node, {"status", "capacity"}));
  for (const auto& resource : capacity.items())
    if (state_->plugins.offers(resource.key())) node["status"]["capacity"].erase(resource.key());
  return node;
}

Json Devices::assigned(const Json& pod, const Json& container) const {
  const std::string uid = json::str(pod, {"metadata", "uid"}), name = json::str(container, "name");
  return {{"name", name},
          {"devices", state_->plugins.assigned(uid, name)},
          {"claims", state_->drivers.assigned({pod, container, uid, "", 0})}};
}

Json Devices::allocatable() const { return state_->plugins.allocatable(); }

}  // namespace skerry::agent
