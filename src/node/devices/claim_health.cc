#include "node/devices/claim_health.h"

#include <algorithm>

#include "node/devices/protocol.h"

namespace skerry::agent {
namespace {

// Kubelet's values.
constexpr seconds kHealthReportLasts{30}, kHealthStreamRetry{5};
constexpr size_t kLongestHealthMessage = 1024;

Json health_of_report(const Json& report) {
  const int64_t code = json::integer(report, "health");
  Json health = {{"health", code == 1 ? "Healthy" : code == 2 ? "Unhealthy" : "Unknown"}};
  std::string message = json::str(report, "message");
  if (message.size() > kLongestHealthMessage) {
    size_t end = kLongestHealthMessage - 3;
    while (end > 0 && (message[end] & 0xC0) == 0x80) --end;  // not within a UTF-8 sequence
    message.replace(end, std::string::npos, "...");
  }
  if (!message.empty()) health["message"] = std::move(message);
  return health;
}

}  // namespace

ClaimHealth::ClaimHealth(Executor& executor, std::function<void(const std::string&)> changed)
    : clock_(executor.clock()), changed_(std::move(changed)), controller_("claim-health", *this, executor) {}

void ClaimHealth::stop() {
  controller_.stop();
  std::vector<std::unique_ptr<grpc::Stream>> streams;  // they end when the lock is free for their callbacks
  const std::lock_guard lock(mutex_);
  streams.reserve(drivers_.size());
  for (auto& [name, driver] : drivers_) streams.push_back(std::move(driver.stream));
}

void ClaimHealth::set_driver(const std::string& driver, const std::string& endpoint) {
  const std::lock_guard lock(mutex_);
  if (endpoint.empty() && !drivers_.contains(driver)) return;
  drivers_[driver].endpoint = endpoint;
  drivers_[driver].next_try = {};
  controller_.enqueue(driver);
}

Json ClaimHealth::of(const std::string& driver, const std::string& pool, const std::string& device) const {
  const std::lock_guard lock(mutex_);
  if (const auto known = drivers_.find(driver); known != drivers_.end())
    if (const auto it = known->second.reports.find({pool, device}); it != known->second.reports.end())
      return it->second.health;
  return {{"health", "Unknown"}};
}

void ClaimHealth::hear(const std::string& driver, const Json& devices) {
  bool differs = false;
  {
    const std::lock_guard lock(mutex_);
    for (const Json& device : devices) {
      Report& report =
          drivers_.at(driver).reports[{json::str(device, {"name", "pool"}), json::str(device, {"name", "device"})}];
      const int64_t timeout_s = std::min<int64_t>(json::integer(device, "timeoutSeconds"), INT32_MAX);
      report.expires = clock_.mono() + (timeout_s > 0 ? seconds(timeout_s) : kHealthReportLasts);
      const Json health = health_of_report(device);
      differs |= std::exchange(report.health, health) != health;
    }
  }
  controller_.enqueue(driver);
  if (differs) changed_(driver);
}

void ClaimHealth::ended(const std::string& driver) {
  const std::lock_guard lock(mutex_);
  drivers_.at(driver).connected_to.clear();
  drivers_.at(driver).next_try = clock_.mono() + kHealthStreamRetry;
  controller_.enqueue(driver);
}

Result<client::Outcome> ClaimHealth::reconcile(const client::Key& driver) {
  std::unique_lock lock(mutex_);
  Driver& d = drivers_.at(driver);
  if (d.stream && (d.connected_to.empty() || d.connected_to != d.endpoint)) {
    auto old = std::move(d.stream);
    lock.unlock();
    old.reset();
    lock.lock();
  }
  const MonoTime now = clock_.mono();
  const bool expired =
      std::erase_if(d.reports, [&](const auto& one) { return !d.stream || one.second.expires <= now; }) > 0;
  if (!d.stream && !d.endpoint.empty() && d.next_try <= now) {
    d.connected_to = d.endpoint;
    d.stream = std::make_unique<grpc::Stream>(
        d.endpoint, device_rpc::kWatchHealth, Json::object(),
        [this, driver](const Json& message) { hear(driver, json::list_of(message, "devices")); },
        [this, driver](const Status&) { ended(driver); });
  }
  MonoTime next = !d.stream && !d.endpoint.empty() ? d.next_try : MonoTime::max();
  for (const auto& [name, report] : d.reports) next = std::min(next, report.expires);
  lock.unlock();
  if (expired) changed_(driver);
  return client::Outcome{next == MonoTime::max() ? milliseconds(0) : std::chrono::ceil<milliseconds>(next - now)};
}

}  // namespace skerry::agent
