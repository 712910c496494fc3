#include "node/devices/claim_drivers.h"

#include <algorithm>

#include "kube/api/extended_resources.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/devices/protocol.h"
#include "node/plugins/grpc/client.h"

namespace skerry::agent {
namespace {

std::string device_claim_key(const Json& claim) {
  return json::str(claim, "namespace") + "/" + json::str(claim, "name");
}

Error claim_driver_missing(const std::string& driver) {
  return Error(Reason::kServiceUnavailable, "DRA driver " + driver + " is not registered");
}

// Was this device prepared for that request? An empty one means all.
bool serves_request(const Json& device, const std::string& wanted) {
  const auto requests = json::strings(json::find(device, "requests"));
  const auto is_wanted = [&](const std::string& request) { return api::names_request({wanted}, request); };
  return wanted.empty() || requests.empty() || std::ranges::any_of(requests, is_wanted);
}

// The requests that the container uses of the pod's claim `entry`.
std::vector<std::string> requests_used(const DeviceAsk& ask, const std::string& entry) {
  if (entry.empty()) return api::extended_requests_of(ask.pod, json::str(ask.container, "name"));
  std::vector<std::string> requests;
  for (const Json& use : json::list_of(json::find(ask.container, "resources"), "claims"))
    if (json::str(use, "name") == entry) requests.push_back(json::str(use, "request"));
  return requests;
}

}  // namespace

ClaimDrivers::ClaimDrivers(DeviceParts parts)
    : parts_(std::move(parts)),
      health_(parts_.calls,
              [this](const std::string& driver) {
                std::lock_guard l(mutex_);
                for (const auto& [key, p] : preparations_)
                  if (p.driver == driver)
                    for (const auto& [uid, sandbox] : p.wanted) parts_.wake(uid);
              }),
      controller_("claim-drivers", *this, parts_.calls, 4) {}

void ClaimDrivers::stop() {
  controller_.stop();
  health_.stop();
}

void ClaimDrivers::start() {
  std::lock_guard l(mutex_);
  for (const auto& [key, text] : parts_.state.list(state_keys::kDeviceClaims)) {
    const Json note = json::parse_json(text).value_or(Json());
    Preparation& p = preparations_[key];
    p.driver = json::str(note, "driver");
    p.claim = json::find(note, "claim");
    p.holds = json::strings(json::find(note, "holds"));
    p.devices = json::find(note, "devices");
    p.begun = true;
    for (const auto& pod : json::object_or_empty(json::find(note, "pods")).items())
      p.wanted[pod.key()] = p.prepared[pod.key()] = json::str(note, {"pods", pod.key()});
  }
  controller_.start();
  health_.start();
}

void ClaimDrivers::save(const std::string& key, const Preparation& p) {
  const Json note = {
      {"driver", p.driver}, {"claim", p.claim}, {"holds", p.holds}, {"devices", p.devices}, {"pods", p.prepared}};
  parts_.state.put(key, p.begun ? std::optional(json::dump(note)) : std::nullopt);
}

Status ClaimDrivers::add_driver(grpc::Plugin plugin) {
  if (!is_dns_subdomain(to_lower(plugin.name)))
    return Error(Reason::kInvalid, "invalid driver name " + in_quotes(plugin.name));
  const std::vector<std::string> spoken = {"v1.DRAPlugin", "v1beta1.DRAPlugin"};
  const auto best = std::ranges::find_first_of(spoken, plugin.versions);
  if (best == spoken.end())
    return Error(Reason::kInvalid, "none of services supported by the plugin (" + join(plugin.versions, " ") +
                                       ") are supported by the kubelet (" + join(spoken, " ") + ")");
  plugin.versions.insert(plugin.versions.begin(), *best);
  std::lock_guard l(mutex_);
  retries_.reset(plugin.name);
  controller_.enqueue(plugin.name);
  drivers_.insert(drivers_.begin(), std::move(plugin));
  watch_health(drivers_.front().name);
  return {};
}

void ClaimDrivers::watch_health(const std::string& driver) {
  const auto newest = std::ranges::find(drivers_, driver, &grpc::Plugin::name);
  const bool reports = newest != drivers_.end() && std::ranges::count(newest->versions, device_rpc::kHealthService) > 0;
  health_.set_driver(driver, reports ? newest->endpoint : "");
}

Json ClaimDrivers::health_of(const std::string& uid, const std::string& claim, const std::string& request) const {
  Json resources = Json::array();
  std::set<std::string> seen;
  for (const auto& [key, p] : preparations_) {
    if (!p.wanted.contains(uid) || json::str(p.claim, "name") != claim) continue;
    for (const Json& device : json::array_or_empty(p.devices)) {
      const std::string pool = json::str(device, "pool"), name = json::str(device, "device");
      const auto cdi = json::strings(json::find(device, "cdi"));
      const std::string id = cdi.empty() ? p.driver + "/" + pool + "/" + name : cdi.front();
      if (!serves_request(device, request) || !seen.insert(id).second) continue;
      resources.push_back(health_.of(p.driver, pool, name));
      resources.back()["resourceID"] = id;
    }
  }
  return resources;
}

void ClaimDrivers::add_health(const Json& pod, Json& status) const {
  const auto claims = api::device_claims_of(pod);
  if (claims.empty() || !status.contains("containerStatuses")) return;
  const std::string uid = json::str(pod, {"metadata", "uid"});
  std::lock_guard l(mutex_);
  for (const Json& container : json::list_of(json::find(pod, "spec"), "containers"))
    for (const Json& use : json::list_of(json::find(container, "resources"), "claims")) {
      const std::string entry = json::str(use, "name"), request = json::str(use, "request");
      const auto claim = std::ranges::find(claims, entry, &api::PodDeviceClaim::entry);
      const Json resources = claim == claims.end() ? Json() : health_of(uid, claim->name, request);
      const std::string name = "claim:" + entry + (request.empty() ? "" : "/") + request;
      for (Json& shown : status["containerStatuses"])
        if (!resources.empty() && json::str(shown, "name") == json::str(container, "name"))
          shown["allocatedResourcesStatus"].push_back({{"name", name}, {"resources", resources}});
    }
}

bool ClaimDrivers::remove_driver(const grpc::Plugin& plugin) {
  std::lock_guard l(mutex_);
  std::erase_if(drivers_, [&](const grpc::Plugin& other) { return other.socket == plugin.socket; });
  watch_health(plugin.name);
  return std::ranges::count(drivers_, plugin.name, &grpc::Plugin::name) == 0;
}

// ServiceUnavailable: it is on its way.
Result<Json> ClaimDrivers::reserved_claim(const Json& pod, const api::PodDeviceClaim& wanted) const {
  const api::Meta meta = api::parse_meta(pod);
  if (wanted.name.empty()) return Error(Reason::kNotFound, "ResourceClaim not created yet");
  const api::ObjectPtr object = TRY(parts_.mirror.lookup({api::kResourceClaims, meta.ns, wanted.name}));
  TRY(api::check_claim_owner(wanted, object->meta(), meta));
  Json claim = object->json();
  if (api::is_reserved_for(claim, meta.uid)) return claim;
  return Error(Reason::kForbidden, "pod " + meta.name + " (" + meta.uid + ") is not allowed to use ResourceClaim " +
                                       wanted.name + " (" + object->meta().uid + ")");
}

const ClaimDrivers::Preparation& ClaimDrivers::want(const DeviceAsk& ask, const Json& claim,
                                                    const std::string& driver) {
  const api::Meta meta = api::parse_meta(claim);
  std::string key = state_keys::kDeviceClaims + meta.uid;
  std::vector<std::string> holds{meta.uid};
  for (const Json& result : api::allocated_devices(claim)) {
    if (json::str(result, "driver") != driver) continue;
    key += " " + api::device_id(result) + json::str(result, "shareID");
    if (!result.contains("shareID") && !json::boolean(result, "adminAccess")) holds.push_back(api::device_id(result));
  }
  const auto [it, fresh] = preparations_.try_emplace(key);
  Preparation& p = it->second;
  if (fresh) {
    p.driver = driver;
    p.claim = {{"namespace", meta.ns}, {"name", meta.name}, {"uid", meta.uid}};
    p.holds = std::move(holds);
  }
  p.prepared.try_emplace(ask.uid);
  if (std::exchange(p.wanted[ask.uid], ask.sandbox) != ask.sandbox) controller_.enqueue(driver);
  return p;
}

void ClaimDrivers::ask(const DeviceAsk& ask, DeviceGrant& grant) {
  const auto wait = [&](const std::string& problem) {
    grant.wait("FailedPrepareDynamicResources",
               problem.empty() ? "" : "Failed to prepare dynamic resources: " + problem);
  };
  for (const api::PodDeviceClaim& wanted : api::device_claims_of(ask.pod)) {
    const auto claim = reserved_claim(ask.pod, wanted);
    if (!claim) return wait(claim.error().is(Reason::kServiceUnavailable) ? "" : claim.error().message);
    std::set<std::string> drivers;
    for (const Json& result : api::allocated_devices(*claim)) drivers.insert(json::str(result, "driver"));
    const std::vector<std::string> used = requests_used(ask, wanted.entry);
    std::lock_guard l(mutex_);
    for (const std::string& driver : drivers) {
      const Preparation& p = want(ask, *claim, driver);
      if (p.prepared.at(ask.uid) != ask.sandbox) wait(p.problem);
      for (const Json& device : json::array_or_empty(p.devices))
        if (std::ranges::any_of(used, [&](const std::string& request) { return serves_request(device, request); }))
          for (std::string& name : json::strings(json::find(device, "cdi")))
            grant.cdi_devices.push_back(std::move(name));
    }
  }
}

Json ClaimDrivers::assigned(const DeviceAsk& ask) const {
  Json all = Json::array();
  std::lock_guard l(mutex_);
  for (const api::PodDeviceClaim& wanted : api::device_claims_of(ask.pod)) {
    const std::vector<std::string> used = requests_used(ask, wanted.entry);
    Json devices;
    for (const auto& [key, p] : preparations_) {
      if (!p.wanted.contains(ask.uid) || json::str(p.claim, "name") != wanted.name) continue;
      for (const Json& device : json::array_or_empty(p.devices)) {
        if (std::ranges::none_of(used, [&](const std::string& request) { return serves_request(device, request); }))
          continue;
        devices.push_back(
            {{"driver", p.driver}, {"pool", json::str(device, "pool")}, {"device", json::str(device, "device")}});
        for (const Json& name : json::list_of(device, "cdi")) devices.back()["cdi"].emplace_back()["name"] = name;
      }
    }
    if (!devices.empty())
      all.push_back(
          {{"name", wanted.name}, {"namespace", json::str(ask.pod, {"metadata", "namespace"})}, {"devices", devices}});
  }
  return all;
}

void ClaimDrivers::release(const std::string& uid) {
  std::lock_guard l(mutex_);
  for (auto& [key, p] : preparations_)
    if (p.wanted.erase(uid) > 0) {
      p.prepared.erase(uid);
      save(key, p);
      controller_.enqueue(p.driver);
    }
}

std::set<std::string> ClaimDrivers::pods() const {
  std::set<std::string> uids;
  std::lock_guard l(mutex_);
  for (const auto& [key, p] : preparations_)
    for (const auto& [uid, sandbox] : p.wanted) uids.insert(uid);
  return uids;
}

Result<client::Outcome> ClaimDrivers::reconcile(const client::Key& driver) {
  std::vector<std::string> unused, awaited;
  {
    std::lock_guard l(mutex_);
    for (const auto& [key, p] : preparations_) {
      if (p.driver != driver) continue;
      if (p.wanted.empty()) unused.push_back(key);
      else if (p.wanted != p.prepared) awaited.push_back(key);
    }
  }
  bool failed = false;
  const auto note = [&](const std::string& key, const Status& done) {
    if (done) return;
    failed = true;
    std::lock_guard l(mutex_);
    Preparation& p = preparations_.at(key);
    if (std::exchange(p.problem, done.error().message) == done.error().message) return;
    LOG_WARN("devices", "claim " << device_claim_key(p.claim) << ": " << p.problem);
    for (const auto& [uid, sandbox] : p.wanted) parts_.wake(uid);
  };
  for (const std::string& key : unused) note(key, unprepare(key));
  for (const std::string& key : awaited) note(key, prepare(key));
  const MonoTime now = parts_.calls.clock().mono();
  std::lock_guard l(mutex_);
  if (failed) retries_.next(driver, now);
  else retries_.reset(driver);
  return client::Outcome{retries_.left(driver, now)};
}

// The server gives a device away as soon as its pod has ended or is deleted by force; the node may not be that far.
Status ClaimDrivers::check_free(const Preparation& wanted) const {
  for (const auto& [key, other] : preparations_) {
    if (!other.begun || other.driver != wanted.driver) continue;
    const std::string uid = json::str(other.claim, "uid");
    if (device_claim_key(other.claim) == device_claim_key(wanted.claim) && uid != json::str(wanted.claim, "uid"))
      return Error(Reason::kConflict, "old ResourceClaim with same name " + json::str(other.claim, "name") +
                                          " and different UID " + uid + " still exists");
    if (std::ranges::find_first_of(other.holds, wanted.holds) != other.holds.end())
      return Error(Reason::kConflict, "a device of " + wanted.driver + " is still prepared for an earlier allocation");
  }
  return {};
}

Status ClaimDrivers::prepare(const std::string& key) {
  std::unique_lock l(mutex_);
  Preparation& p = preparations_.at(key);
  // One whose driver has never come need not wait for it to be forgotten.
  if (std::ranges::count(drivers_, p.driver, &grpc::Plugin::name) == 0) return claim_driver_missing(p.driver);
  const bool first = !p.begun;
  if (first) {
    TRY(check_free(p));
    p.begun = true;
    save(key, p);
  }
  const Preparation asked = p;
  l.unlock();
  if (const Status synced = first ? parts_.state.sync() : Status(); !synced)
    LOG_WARN("devices", synced.error().message);
  const Json answer = TRY(call(asked, device_rpc::kPrepare));
  l.lock();
  p.devices = json::find(answer, "devices");
  p.problem.clear();
  for (const auto& [uid, sandbox] : asked.wanted)
    if (p.wanted.contains(uid)) p.prepared[uid] = sandbox;
  save(key, p);
  parts_.state.flush();
  for (const auto& [uid, sandbox] : p.wanted) parts_.wake(uid);
  return {};
}

Status ClaimDrivers::unprepare(const std::string& key) {
  std::unique_lock l(mutex_);
  Preparation& p = preparations_.at(key);
  const Preparation asked = p;
  l.unlock();
  if (asked.begun) TRY(call(asked, device_rpc::kUnprepare));
  l.lock();
  p.begun = false;
  save(key, p);
  if (p.wanted.empty()) preparations_.erase(key);  // or else a pod has come meanwhile, and waits for the next pass
  return {};
}

// What the driver answers about this claim.
Result<Json> ClaimDrivers::call(const Preparation& p, const grpc::Method& method) const {
  std::unique_lock l(mutex_);
  const auto driver = std::ranges::find(drivers_, p.driver, &grpc::Plugin::name);
  if (driver == drivers_.end()) return claim_driver_missing(p.driver);
  const std::string name(method.path), endpoint = driver->endpoint;
  const std::string path = std::string(device_rpc::kDriverPackage) + driver->versions.front() + "/" + name;
  l.unlock();
  const auto all = grpc::call(endpoint, {path, method.request, method.response}, {{"claims", Json::array({p.claim})}},
                              kDeviceCallTimeout, &parts_.cancel);
  if (!all) return internal_error(name + ": " + all.error().message);
  const Json& answer = json::find(*all, {"claims", json::str(p.claim, "uid")});
  if (answer.is_null()) return internal_error(name + " skipped 1 ResourceClaims");
  if (const std::string error = json::str(answer, "error"); !error.empty())
    return internal_error(name + " failed for ResourceClaim " + json::str(p.claim, "name") + ": " + error);
  return answer;
}

}  // namespace skerry::agent
