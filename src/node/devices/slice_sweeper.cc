#include "node/devices/slice_sweeper.h"

#include "kube/api/devices.h"
#include "kube/client/server_away.h"

namespace skerry::agent {

SliceSweeper::SliceSweeper(client::Client& uplink, NodeState& state, Executor& executor, std::string node,
                           milliseconds patience)
    : uplink_(uplink),
      state_(state),
      clock_(executor.clock()),
      node_(std::move(node)),
      patience_(patience),
      controller_("slice-sweeper", *this, executor) {}

void SliceSweeper::start() {
  for (const auto& [key, driver] : state_.list(state_keys::kDeviceDrivers)) went(driver);
  controller_.start();
}

void SliceSweeper::came(const std::string& driver) {
  std::lock_guard l(mutex_);
  if (due_.erase(driver) == 0) state_.put(state_keys::kDeviceDrivers + driver, driver);
}

void SliceSweeper::went(const std::string& driver) {
  std::lock_guard l(mutex_);
  due_[driver] = clock_.mono() + patience_;
  controller_.enqueue(driver);
}

Result<client::Outcome> SliceSweeper::reconcile(const client::Key& driver) {
  {
    std::lock_guard l(mutex_);
    if (!due_.contains(driver)) return client::Outcome{};
    const auto left = std::chrono::ceil<milliseconds>(due_[driver] - clock_.mono());
    if (left.count() > 0) return client::Outcome{left};
  }
  api::Options options;
  options.field_selector = "spec.nodeName=" + node_ + ",spec.driver=" + driver;
  const Status removed = uplink_.remove_collection(api::kResourceSlices, "", std::move(options));
  if (!removed && client::try_later(removed.error())) return client::Outcome{patience_};
  TRY(removed);
  std::lock_guard l(mutex_);
  if (due_.erase(driver) > 0) state_.erase(state_keys::kDeviceDrivers + driver);
  return client::Outcome{};
}

}  // namespace skerry::agent
