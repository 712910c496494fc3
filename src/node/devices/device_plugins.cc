#include "node/devices/device_plugins.h"

#include <sys/stat.h>

#include <algorithm>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/common/files.h"
#include "node/common/node_resources.h"
#include "node/devices/protocol.h"
#include "node/plugins/grpc/socket.h"

namespace skerry::agent {
namespace {

constexpr size_t kMostDeviceResources = 256;

// Without a pod: that the resource is a plugin's.
std::string device_note(const std::string& resource, const std::string& uid) {
  return state_keys::kDevices + resource + "/" + uid;
}

DeviceIds device_ids(const Json& list) {
  const auto ids = json::strings(list);
  return {ids.begin(), ids.end()};
}

}  // namespace

DevicePlugins::DevicePlugins(DeviceParts parts)
    : parts_(std::move(parts)), controller_("device-plugins", *this, parts_.calls, 4) {}

void DevicePlugins::start() {
  std::lock_guard l(mutex_);
  for (const auto& [key, text] : parts_.state.list(state_keys::kDevices)) {
    const Json note = json::parse_json(text).value_or(Json());
    if (!is_extended_resource(json::str(note, "resource"))) continue;
    Resource& resource = resources_[json::str(note, "resource")];
    if (!note.contains("pod")) continue;
    User& user = resource.users[json::str(note, "pod")];
    user.sandbox = json::str(note, "sandbox");
    user.has = {user.sandbox, {}, json::find(note, "answers"), json::boolean(note, "preStart")};
    for (const auto& [container, ids] : json::object_or_empty(json::find(note, "devices")).items())
      user.has.devices[container] = device_ids(ids);
  }
  if (!resources_.empty()) advertise();
  controller_.start();
}

void DevicePlugins::stop() {
  controller_.stop();
  std::vector<std::unique_ptr<grpc::Stream>> streams;  // these end when the lock is free for their callbacks
  std::unique_ptr<grpc::Server> server;
  std::lock_guard l(mutex_);
  server = std::move(server_);
  for (auto& [name, resource] : resources_) streams.push_back(std::move(resource.stream));
}

Status DevicePlugins::listen(const std::string& directory) {
  const std::string own = directory + "/kubelet.sock";
  if (grpc::connect_unix(own)) return Error(Reason::kAlreadyExists, "another node on this machine serves " + own);
  TRY(make_directories(directory, 0750));
  // That its socket is gone is how a plugin learns to register again.
  for (const std::string& name : list_directory(directory)) {
    const std::string path = directory + "/" + name;
    if (struct stat st; ::lstat(path.c_str(), &st) == 0 && S_ISSOCK(st.st_mode)) TRY(os::remove_file(path));
  }
  const auto take = [this, directory](const Json& request) -> Result<Json> {
    const std::string endpoint = clean_path(directory + "/" + json::str(request, "endpoint"));
    if (!endpoint.starts_with(directory + "/")) return Error(Reason::kInvalid, "the endpoint is not in " + directory);
    TRY(add_plugin(json::str(request, "resource"), endpoint, {json::str(request, "version")}));
    return Json::object();
  };
  auto server = TRY(grpc::Server::listen(own, {{device_rpc::kRegister, take}}));
  std::lock_guard l(mutex_);
  server_ = std::move(server);
  return {};
}

Status DevicePlugins::add_plugin(const std::string& name, const std::string& endpoint,
                                 const std::vector<std::string>& versions) {
  if (std::ranges::count(versions, "v1beta1") == 0)
    return Error(Reason::kInvalid, "requested API version " + in_quotes(join(versions, ",")) +
                                       " is not supported by kubelet. Supported version is [\"v1beta1\"]");
  if (!is_extended_resource(name))
    return Error(Reason::kInvalid, "the ResourceName " + in_quotes(name) + " is invalid");
  std::lock_guard l(mutex_);
  if (!resources_.contains(name)) {
    if (resources_.size() >= kMostDeviceResources) return Error(Reason::kInvalid, "this node has too many resources");
    parts_.state.put(device_note(name, ""), json::dump({{"resource", name}}));
    parts_.state.sync_soon();
  }
  LOG_INFO("devices", "device plugin for " << name << " at " << endpoint);
  Resource& resource = resources_[name];
  resource.plugin.endpoint = endpoint;
  resource.connected = resource.plugin.listed = false;
  ++resource.registrations;
  resource.retry.reset();
  advertise();
  controller_.enqueue(name);
  return {};
}

void DevicePlugins::advertise() const {
  Json all;
  for (const auto& [name, resource] : resources_) {
    const Plugin& plugin = resource.plugin;
    all["capacity"][name] = plugin.healthy.size();
    all["allocatable"][name] =
        std::ranges::count_if(plugin.healthy, [&](auto& d) { return plugin.listed && d.second; });
  }
  parts_.advertise(std::move(all));
}

void DevicePlugins::ask(const DeviceAsk& ask, DeviceGrant& grant) {
  const std::string container = json::str(ask.container, "name");
  std::lock_guard l(mutex_);
  for (auto& [name, resource] : resources_) {
    auto needs = device_needs(ask.pod, name);
    if (needs.empty()) continue;
    User& user = resource.users[ask.uid];
    user.needs = std::move(needs);
    bool news = std::exchange(user.sandbox, ask.sandbox) != ask.sandbox;
    bool ready = user.has.sandbox == ask.sandbox;
    const bool gets_some = user.has.devices.contains(container);
    if (ready && gets_some && user.has.pre_start) {
      const uint32_t start = ask.attempt + 1;
      news = std::exchange(user.starting[container], start) != start || news;
      ready = user.announced[container] == start;
    }
    if (news) controller_.enqueue(name);
    if (!ready) grant.wait("FailedAllocateDevices", user.problem);
    else if (gets_some) grant.allocations.push_back(json::find(user.has.answers, container));
  }
}

void DevicePlugins::release(const std::string& uid) {
  std::lock_guard l(mutex_);
  for (auto& [name, resource] : resources_)
    if (resource.users.erase(uid) > 0) {
      parts_.state.erase(device_note(name, uid));
      controller_.enqueue(name);
    }
}

std::set<std::string> DevicePlugins::pods() const {
  std::set<std::string> uids;
  std::lock_guard l(mutex_);
  for (const auto& [name, resource] : resources_)
    for (const auto& [uid, user] : resource.users) uids.insert(uid);
  return uids;
}

bool DevicePlugins::offers(const std::string& resource) const {
  std::lock_guard l(mutex_);
  return resources_.contains(resource);
}

void DevicePlugins::add_health(const std::string& uid, Json& status) const {
  std::map<std::string, Json> by_container;
  std::lock_guard l(mutex_);
  for (const auto& [name, resource] : resources_) {
    const auto user = resource.users.find(uid);
    if (user == resource.users.end()) continue;
    const Plugin& plugin = resource.plugin;
    for (const auto& [container, ids] : user->second.has.devices) {
      Json entry = {{"name", name}};
      for (const std::string& id : ids) {
        const bool known = plugin.listed && plugin.healthy.contains(id);
        entry["resources"].push_back({{"resourceID", id},
                                      {"health", !known                  ? "Unknown"
                                                 : plugin.healthy.at(id) ? "Healthy"
                                                                         : "Unhealthy"}});
      }
      by_container[container].push_back(std::move(entry));
    }
  }
  if (by_container.empty() || !status.contains("containerStatuses")) return;
  for (Json& container : status["containerStatuses"])
    if (const auto it = by_container.find(json::str(container, "name")); it != by_container.end())
      container["allocatedResourcesStatus"] = it->second;
}

Result<client::Outcome> DevicePlugins::reconcile(const client::Key& name) {
  const Status connected = connect(name);
  if (!connected) LOG_WARN("devices", "device plugin for " << name << ": " << connected.error().message);
  bool failed = !connected;
  for (const std::string& uid : pods()) {
    const Status served = serve(name, uid);
    if (served) continue;
    failed = true;
    std::lock_guard l(mutex_);
    auto& users = resources_.at(name).users;
    const std::string& problem = served.error().message;
    if (!users.contains(uid) || std::exchange(users[uid].problem, problem) == problem) continue;
    LOG_WARN("devices", "pod " << uid << ": " << problem);
    parts_.wake(uid);
  }
  std::lock_guard l(mutex_);
  Resource& resource = resources_.at(name);
  if (!failed && resource.plugin.listed) resource.retry.reset();
  return client::Outcome{failed ? resource.retry.next() : milliseconds(0)};
}

Status DevicePlugins::connect(const std::string& name) {
  std::unique_lock l(mutex_);
  Resource& resource = resources_.at(name);
  if (resource.connected) return {};
  const Plugin plugin = resource.plugin;
  const uint64_t registration = resource.registrations;
  auto ended = std::move(resource.stream);
  l.unlock();
  ended.reset();
  if (!exists(plugin.endpoint)) return {};  // it registers when it is back
  Json options = TRY(call(plugin, device_rpc::kGetOptions, Json::object()));
  l.lock();
  if (resource.registrations != registration) return {};
  resource.plugin.options = std::move(options);
  resource.connected = true;
  resource.stream = std::make_unique<grpc::Stream>(
      plugin.endpoint, device_rpc::kListAndWatch, Json::object(),
      [=, this](const Json& message) { hear(name, registration, &json::list_of(message, "devices")); },
      [=, this](const Status&) { hear(name, registration, nullptr); });
  return {};
}

// Without `devices`: the plugin has gone.
void DevicePlugins::hear(const std::string& name, uint64_t registration, const Json* devices) {
  std::lock_guard l(mutex_);
  Resource& resource = resources_.at(name);
  if (resource.registrations != registration) return;
  if (devices == nullptr) {
    resource.connected = resource.plugin.listed = false;
    controller_.enqueue_after(name, resource.retry.next());
  } else {
    std::map<std::string, bool> healthy;
    for (const Json& device : *devices) healthy[json::str(device, "id")] = json::str(device, "health") == "Healthy";
    if (std::exchange(resource.plugin.listed, true) && healthy == resource.plugin.healthy) return;
    resource.plugin.healthy = std::move(healthy);
    controller_.enqueue(name);
  }
  advertise();
  for (const auto& [uid, user] : resource.users) parts_.wake(uid);
}

// Does what the pod waits for, if anything.
Status DevicePlugins::serve(const std::string& name, const std::string& uid) {
  std::unique_lock l(mutex_);
  Resource& resource = resources_.at(name);
  if (!resource.users.contains(uid) || !resource.users[uid].waits()) return {};
  if (!resource.plugin.listed) return Error(Reason::kServiceUnavailable, "waiting for the device plugin of " + name);
  User user = resource.users[uid];
  const Plugin plugin = resource.plugin;
  DeviceIds free;
  for (const auto& [id, healthy] : plugin.healthy)
    if (healthy) free.insert(id);
  for (const auto& [other, theirs] : resource.users)
    for (const auto& [container, ids] : theirs.has.devices)
      for (const std::string& id : ids)
        if (other != uid) free.erase(id);
  l.unlock();

  const bool allocates = user.has.sandbox != user.sandbox;
  if (allocates) {
    auto holding = allocate(name, plugin, user, std::move(free));
    if (!holding) return internal_error("Allocate failed due to " + holding.error().message);
    user.has = std::move(*holding);
  } else {
    for (const auto& [container, start] : user.starting) {
      if (user.announced[container] == start) continue;
      if (const auto done = call(plugin, device_rpc::kPreStart, {{"ids", user.has.devices[container]}}); !done)
        return internal_error("device plugin PreStartContainer rpc failed with err: " + done.error().message);
    }
  }

  l.lock();
  if (!resource.users.contains(uid)) return {};
  User& now = resource.users[uid];
  if (allocates) {
    const Holding& has = now.has = std::move(user.has);
    now.starting = now.announced = {};
    const Json note = {{"resource", name},       {"pod", uid},
                       {"sandbox", has.sandbox}, {"devices", has.devices},
                       {"answers", has.answers}, {"preStart", has.pre_start}};
    parts_.state.put(device_note(name, uid), json::dump(note));
    parts_.state.flush();  // before a container has them; a power cut ends that, too
  } else {
    for (const auto& [container, start] : user.starting) now.announced[container] = start;
  }
  now.problem.clear();
  parts_.wake(uid);
  return {};
}

Result<DevicePlugins::Holding> DevicePlugins::allocate(const std::string& name, const Plugin& plugin, const User& user,
                                                       DeviceIds free) const {
  PreferDevices prefer;
  if (json::boolean(plugin.options, "prefers"))
    prefer = [&](const DeviceIds& available, const DeviceIds& required, size_t count) -> Result<DeviceIds> {
      const Json question = {{"available", available}, {"required", required}, {"size", count}};
      const Json answer = TRY(call_for_container(plugin, device_rpc::kGetPreferred, question));
      return device_ids(json::find(answer, "ids"));
    };
  Holding holding{user.sandbox, {}, {}, json::boolean(plugin.options, "preStart")};
  holding.devices = TRY(assign_devices(name, user.needs, std::move(free), user.has.devices, prefer));
  for (const DeviceNeed& need : user.needs) {
    Json answer = TRY(call_for_container(plugin, device_rpc::kAllocate, {{"ids", holding.devices[need.container]}}));
    if (answer.is_null()) return internal_error("no containers return in allocation response");
    holding.answers[need.container] = std::move(answer);
  }
  return holding;
}

Result<Json> DevicePlugins::call(const Plugin& plugin, const grpc::Method& method, const Json& request) const {
  return grpc::call(plugin.endpoint, method, request, kDeviceCallTimeout, &parts_.cancel);
}

// The protocol has lists of containers, but plugins are used to one at a time. Null: no answer for it.
Result<Json> DevicePlugins::call_for_container(const Plugin& plugin, const grpc::Method& method, Json request) const {
  const Json answer = TRY(call(plugin, method, {{"containers", Json::array({std::move(request)})}}));
  const Json& containers = json::list_of(answer, "containers");
  return containers.empty() ? Json() : containers.front();
}

Json DevicePlugins::assigned(const std::string& uid, const std::string& container) const {
  Json all = Json::array();
  std::lock_guard l(mutex_);
  for (const auto& [name, resource] : resources_)
    if (const auto user = resource.users.find(uid);
        user != resource.users.end() && user->second.has.devices.contains(container))
      all.push_back({{"resource", name}, {"ids", user->second.has.devices.at(container)}});
  return all;
}

Json DevicePlugins::allocatable() const {
  Json all = Json::array();
  std::lock_guard l(mutex_);
  for (const auto& [name, resource] : resources_)
    for (const auto& [id, is_healthy] : resource.plugin.healthy)
      if (is_healthy && resource.plugin.listed) all.push_back({{"resource", name}, {"ids", Json::array({id})}});
  return all;
}

}  // namespace skerry::agent
