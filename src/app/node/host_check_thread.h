// HostCheckThread: runs the host checks once in the background, logs the findings and reports them in the Node's
// condition HostDegraded. The thread has idle priority, because starting pods is more urgent.
#pragma once

#include <pthread.h>

#include <atomic>

#include "app/config/options.h"
#include "lib/base/thread.h"
#include "node/agent/node.h"

namespace skerry::app {

class HostCheckThread {
 public:
  // The references must outlive it.
  HostCheckThread(const Options& options, agent::Node& status) : options_(options), status_(status) {}

  void start();
  // Waits for the checks to finish.
  void stop();

 private:
  void run();

  const Options& options_;
  agent::Node& status_;
  // The thread sets it after it has lowered its priority. No lock is used, because an idle thread could hold it for
  // long.
  std::atomic<pthread_t> idle_thread_{};
  Thread thread_;
};

}  // namespace skerry::app
