#include "node/devices/slice_sweeper.h"

#include "kube/api/devices.h"
#include "kube/client/server_away.h"

namespace skerry::agent {
namespace {
constexpr const char* kClaimDriverNotes = "device-driver/";
}  // namespace

SliceSweeper::SliceSweeper(client::Client& uplink, Mirror& mirror, Executor& executor, std::string node,
                           milliseconds patience)
    : uplink_(uplink),
      mirror_(mirror),
      clock_(executor.clock()),
      node_(std::move(node)),
      patience_(patience),
      controller_("slice-sweeper", *this, executor) {}

void SliceSweeper::start() {
  for (const auto& [key, driver] : mirror_.load_notes(kClaimDriverNotes)) went(driver);
  controller_.start();
}

void SliceSweeper::came(const std::string& driver) {
  std::lock_guard l(mutex_);
  if (due_.erase(driver) == 0) mirror_.save_note(kClaimDriverNotes + driver, driver);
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
  if (due_.erase(driver) > 0) mirror_.save_note(kClaimDriverNotes + driver, std::nullopt);
  return client::Outcome{};
}

}  // namespace skerry::agent
