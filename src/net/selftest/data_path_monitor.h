// DataPathMonitor: runs the data path test at start, after the host's firewall or networks have changed, and
// repeatedly while it fails. A healthy node runs no thread and no timer for it.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "kube/layout/layout.h"
#include "lib/base/executor.h"
#include "net/selftest/data_path.h"

namespace skerry::app {

// Holds the fault while the node has one, for `skerry check-config`.
inline std::string data_path_file(const Layout& layout) { return layout.run_dir + "/data-path"; }

// Ends a fault whose remedy is not known.
inline constexpr const char* kSeeCheckConfig = ". To find the cause, run: skerry check-config";

class DataPathMonitor {
 public:
  // `report` gets the first verdict and each change: the fault, or "" if there is none. `timers` outlives the monitor
  // and is stopped before it is destroyed.
  DataPathMonitor(network::Inspector& network, DataPath path, std::string file, Executor& timers,
                  std::function<void(const std::string&)> report);
  void stop();  // before the network is destroyed

 private:
  void schedule(milliseconds delay);
  void test();
  void publish(const std::string& fault);

  network::Inspector& network_;
  const DataPath path_;
  const std::string file_;
  Executor& timers_;
  const std::function<void(const std::string&)> report_;
  std::atomic<bool> stopped_{false};

  std::mutex mutex_;  // guards the timer
  Executor::TimerId timer_ = 0;
  MonoTime due_;

  // Only the worker uses these.
  int failures_ = 0;
  std::optional<std::string> reported_;

  Executor worker_;
};

}  // namespace skerry::app
