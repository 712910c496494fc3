#include "net/selftest/data_path_monitor.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

constexpr milliseconds kAfterHostChange{500}, kLongestRetest{30'000};
constexpr int kFailuresToReport = 2;  // one may be a firewall in the middle of a reload

}  // namespace

DataPathMonitor::DataPathMonitor(network::Inspector& network, DataPath path, std::string file, Executor& timers,
                                 std::function<void(const std::string&)> report)
    : network_(network),
      path_(std::move(path)),
      file_(std::move(file)),
      timers_(timers),
      report_(std::move(report)),
      worker_(1, timers.clock(), "data path") {
  network_.on_host_change([this] { schedule(kAfterHostChange); });
  worker_.post([this] { test(); });
}

void DataPathMonitor::stop() {
  stopped_ = true;
  network_.on_host_change(nullptr);
  worker_.stop();
  (void)os::remove_file(file_);
}

void DataPathMonitor::schedule(milliseconds delay) {
  std::lock_guard lock(mutex_);
  const MonoTime due = timers_.clock().mono() + delay;
  if (timer_ != 0 && due >= due_) return;
  if (timer_ != 0) timers_.cancel(timer_);
  due_ = due;
  timer_ = timers_.post_after(delay, [this] { worker_.post([this] { test(); }); });
}

void DataPathMonitor::test() {
  {
    std::lock_guard lock(mutex_);
    if (timer_ != 0) timers_.cancel(std::exchange(timer_, 0));
  }
  if (const std::string collision = network_.collision(); !collision.empty()) return publish(collision);
  const Result<std::string> fault = test_data_path(network_, path_, stopped_);
  if (stopped_) return;
  if (!fault) LOG_WARN("node", "cannot test the pod network: " << fault.error().message);
  if (!fault || fault->empty()) {
    failures_ = 0;
    return publish("");
  }
  if (network_.firewall_is_settled()) ++failures_;
  if (failures_ >= kFailuresToReport) publish(*fault);
  schedule(std::min(kLongestRetest, kAfterHostChange * (1 << std::min(failures_, 6))));
}

void DataPathMonitor::publish(const std::string& fault) {
  if (reported_ == fault) return;
  if (!fault.empty()) LOG_ERROR("node", "this node is not ready: " << fault);
  else if (reported_) LOG_INFO("node", "the pod network works again");
  reported_ = fault;
  const Status saved =
      fault.empty() ? os::remove_file(file_) : os::write_file_atomic(file_, fault, 0644, os::Durability::kProcess);
  if (!saved) LOG_WARN("node", saved.error().message);
  report_(fault);
}

}  // namespace skerry::app
